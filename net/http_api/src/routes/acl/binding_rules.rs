//! `/v1/acl/binding-rules` and `/v1/acl/binding-rule/:id`.

use std::sync::Arc;

use control::request::acl::admit_binding_rule;
use model::{AclBindingRule, Name};
use state::apply::AclCommand;
use state::{State, Table};

use super::document::{change, check_path, decode, new_id, propose, refused, stored};
use super::{enabled, managed, shared};
use crate::authorize::On;
use crate::cluster::Cluster;
use crate::filter::{self, EvaluateError};
use crate::read::{self, List, Paged, Records, Seek, at_index};
use crate::route::{Filter, Method};
use crate::routes::reading::found;
use crate::views::acl::AclBindingRuleStub;
use crate::views::{Doc, Sent, hash};
use crate::{ApiError, Call, ErrorKind, Json, PageKey, Reply, Route};

pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    vec![
        managed("/v1/acl/binding-rules", Filter::Entries, enabled(list::<C>).paged()),
        managed("/v1/acl/binding-rule/:id", Filter::None, enabled(one::<C>)),
        shared(Method::Write, "/v1/acl/binding-rule", enabled(create::<C>).takes::<Sent<AclBindingRule>>()),
        shared(
            Method::Write,
            "/v1/acl/binding-rule/:id",
            enabled(update::<C>).takes::<Sent<AclBindingRule>>(),
        ),
        shared(Method::Delete, "/v1/acl/binding-rule/:id", enabled(delete::<C>)),
    ]
}

/// `GET /v1/acl/binding-rules`
async fn list<C: Cluster>(call: Call<C>) -> Result<Json<Vec<AclBindingRuleStub<'static>>>, ApiError> {
    read::page(&call, BindingRules).await
}

struct BindingRules;

impl List for BindingRules {
    type Record = Arc<AclBindingRule>;
    type Entry<'a> = AclBindingRuleStub<'a>;
    const TABLES: &'static [Table] = &[Table::AclBindingRules];

    fn records<'a>(
        &self,
        state: &'a State,
        seek: Seek<'_>,
    ) -> Result<Records<'a, Arc<AclBindingRule>>, ApiError> {
        // This list ignores the prefix.
        Ok(seek.ordered(state.acl_binding_rules_in(seek.names("")).cloned()))
    }

    fn scope(_: &Arc<AclBindingRule>) -> On<'_> {
        On::Cluster
    }

    fn entry<'a>(&self, _: &State, rule: &'a Arc<AclBindingRule>) -> AclBindingRuleStub<'a> {
        AclBindingRuleStub::new(rule)
    }
}

impl Paged for BindingRules {
    fn key(_: Seek<'_>, rule: &Arc<AclBindingRule>) -> PageKey {
        PageKey::Id(rule.id.clone())
    }

    fn matches(
        &self,
        _: &State,
        rule: &Arc<AclBindingRule>,
        filter: &filter::Filter,
    ) -> Result<bool, EvaluateError> {
        filter.matches(&Doc::Borrowed(&**rule))
    }
}

/// `GET /v1/acl/binding-rule/:id`
async fn one<C: Cluster>(call: Call<C>) -> Result<Json<Doc<'static, AclBindingRule>>, ApiError> {
    read::object(&call, &[Table::AclBindingRules], |state| {
        let table = state.indexes.of(Table::AclBindingRules);
        let rule =
            found(&call, state.acl_binding_rule(call.param("id")), table, "ACL binding rule not found")?;
        at_index(rule.modify_index, &Doc::Borrowed(&**rule))
    })
    .await
}

/// `PUT /v1/acl/binding-rule`
async fn create<C: Cluster>(mut call: Call<C>) -> Result<Json<Doc<'static, AclBindingRule>>, ApiError> {
    let rule = decode(&call.take().await?)?;
    upsert(&call, rule).await
}

/// `PUT /v1/acl/binding-rule/:id`
async fn update<C: Cluster>(mut call: Call<C>) -> Result<Json<Doc<'static, AclBindingRule>>, ApiError> {
    let rule: AclBindingRule = decode(&call.take().await?)?;
    check_path(&rule.id, call.param("id"), "ACL binding rule ID")?;
    upsert(&call, rule).await
}

async fn upsert<C: Cluster>(
    call: &Call<C>,
    rule: AclBindingRule,
) -> Result<Json<Doc<'static, AclBindingRule>>, ApiError> {
    let selector = filter::Filter::parse_optional(&rule.selector).err().map(|error| error.to_string());
    let state = call.backend.snapshot();
    let kind = refusal_kind(&state, &rule);
    let rule = admit_binding_rule(&state, rule, selector, new_id(call))
        .map_err(|error| refused(error).with_kind(kind))?;

    let rule = AclBindingRule { hash: hash(rule.to_json()), ..rule };
    let id = rule.id.clone();
    let applied = propose(call, AclCommand::UpsertBindingRules(vec![rule])).await?;
    stored(call.backend.snapshot().acl_binding_rule(&id).map(|rule| Doc::Borrowed(&**rule)), applied.index)
}

/// Returns the kind of the error in case a rule is refused.
fn refusal_kind(state: &State, rule: &AclBindingRule) -> ErrorKind {
    let is_unknown = !rule.id.is_empty() && state.acl_binding_rule(&rule.id).is_none();
    let lacks_method = !rule.auth_method.is_empty() && state.acl_auth_method(&rule.auth_method).is_none();
    if is_unknown || lacks_method { ErrorKind::NotFound } else { ErrorKind::Invalid }
}

/// `DELETE /v1/acl/binding-rule/:id`
async fn delete<C: Cluster>(call: Call<C>) -> Result<Reply, ApiError> {
    change(&call, AclCommand::DeleteBindingRules(vec![Name::from(call.param("id"))])).await
}
