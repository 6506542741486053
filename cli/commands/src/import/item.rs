//! One thing that the other cluster has, and what is to be done about it here.

use std::collections::BTreeSet;

use api::Request;
use clap::ValueEnum;
use serde_json::{Value, json};

/// The kinds of objects that can be imported, each after those that it depends on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub(crate) enum Kind {
    /// Node pools.
    NodePools,
    /// Resource quotas.
    Quotas,
    /// Namespaces.
    Namespaces,
    /// The scheduler configuration.
    Scheduler,
    /// ACL policies.
    Policies,
    /// ACL roles.
    Roles,
    /// ACL auth methods.
    AuthMethods,
    /// ACL binding rules.
    BindingRules,
    /// ACL tokens.
    Tokens,
    /// Variables.
    Variables,
    /// CSI volumes and host volumes.
    Volumes,
    /// Jobs.
    Jobs,
}

/// The action to take for an item.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    /// It is not here yet.
    Create,
    /// It is here with another content; the text says what differs.
    Change(String),
    /// It is here with the same content.
    Equal,
    /// It is here with another content and is left so, for this reason.
    Keep(String),
    /// It cannot be taken, for this reason.
    Refuse(String),
}

/// One thing of the other cluster.
#[derive(Debug)]
pub(crate) struct Item {
    /// The kind of object.
    pub(crate) kind: Kind,
    /// Its namespace; empty when it belongs to none.
    pub(crate) namespace: String,
    /// Its name there.
    pub(crate) name: String,
    /// The action to take.
    pub(crate) step: Step,
    /// Additional remarks about it.
    pub(crate) notes: Vec<String>,
    /// The requests that carry out the step, in order.
    pub(crate) requests: Vec<Request>,
    /// Nodes that it waits for, as there are none of that kind here.
    pub(crate) lacks: Option<String>,
    /// Whether it does work in both clusters from then on.
    pub(crate) runs_twice: bool,
    /// The error, if the step was tried and failed.
    pub(crate) failure: Option<String>,
}

impl Kind {
    /// Returns the display name in the plural.
    pub(crate) const fn title(self) -> &'static str {
        match self {
            Kind::NodePools => "Node Pools",
            Kind::Quotas => "Quotas",
            Kind::Namespaces => "Namespaces",
            Kind::Scheduler => "Scheduler Configuration",
            Kind::Policies => "ACL Policies",
            Kind::Roles => "ACL Roles",
            Kind::AuthMethods => "ACL Auth Methods",
            Kind::BindingRules => "ACL Binding Rules",
            Kind::Tokens => "ACL Tokens",
            Kind::Variables => "Variables",
            Kind::Volumes => "Volumes",
            Kind::Jobs => "Jobs",
        }
    }

    /// Returns the display name in the singular.
    pub(crate) const fn one(self) -> &'static str {
        match self {
            Kind::NodePools => "node pool",
            Kind::Quotas => "quota",
            Kind::Namespaces => "namespace",
            Kind::Scheduler => "configuration of the",
            Kind::Policies => "ACL policy",
            Kind::Roles => "ACL role",
            Kind::AuthMethods => "ACL auth method",
            Kind::BindingRules => "ACL binding rule",
            Kind::Tokens => "ACL token",
            Kind::Variables => "variable",
            Kind::Volumes => "volume",
            Kind::Jobs => "job",
        }
    }
}

impl Step {
    /// The word that programs read.
    const fn word(&self) -> &'static str {
        match self {
            Step::Create => "create",
            Step::Change(_) => "change",
            Step::Equal => "equal",
            Step::Keep(_) => "keep",
            Step::Refuse(_) => "refuse",
        }
    }

    fn reason(&self) -> &str {
        match self {
            Step::Create | Step::Equal => "",
            Step::Change(reason) | Step::Keep(reason) | Step::Refuse(reason) => reason,
        }
    }
}

impl Item {
    /// Something that is compared next.
    pub(super) fn new(kind: Kind, namespace: &str, name: impl Into<String>) -> Item {
        Item {
            kind,
            namespace: namespace.to_owned(),
            name: name.into(),
            step: Step::Equal,
            notes: Vec::new(),
            requests: Vec::new(),
            lacks: None,
            runs_twice: false,
            failure: None,
        }
    }

    /// Says that it cannot be taken.
    pub(super) fn refuse(mut self, reason: impl Into<String>) -> Item {
        self.step = Step::Refuse(reason.into());
        self.requests.clear();
        self.runs_twice = false;
        self.lacks = None;
        self
    }

    /// Compares two contents field by field and remembers what makes them equal.
    pub(super) fn compare(mut self, there: &Value, here: Option<&Value>, request: Request) -> Item {
        self.step = match here {
            None => Step::Create,
            Some(here) if here == there => Step::Equal,
            Some(here) => Step::Change(differing(there, here)),
        };
        if self.is_to_do() {
            self.requests = vec![request];
        }
        self
    }

    /// Whether there is something to do.
    pub(crate) fn is_to_do(&self) -> bool {
        matches!(self.step, Step::Create | Step::Change(_))
    }

    /// Whether it will be missing here, or stay as it is against the other cluster's will.
    pub(crate) fn is_left_out(&self) -> bool {
        self.failure.is_some() || matches!(self.step, Step::Refuse(_))
    }

    /// The name with its namespace, as people write it.
    pub(crate) fn full_name(&self) -> String {
        if self.namespace.is_empty() {
            self.name.clone()
        } else {
            format!("{}/{}", self.namespace, self.name)
        }
    }

    /// Returns the machine-readable form.
    pub(crate) fn to_json(&self) -> Value {
        json!({
            "Kind": self.kind.to_possible_value().map(|word| word.get_name().to_owned()),
            "Namespace": self.namespace, "Name": self.name, "Step": self.step.word(),
            "Reason": self.step.reason(), "Notes": self.notes, "Error": self.failure,
        })
    }
}

/// Names the fields in which two objects differ.
fn differing(there: &Value, here: &Value) -> String {
    let keys = |value: &Value| -> BTreeSet<String> {
        value.as_object().into_iter().flat_map(|object| object.keys().cloned()).collect()
    };
    let all = &keys(there) | &keys(here);
    let names: Vec<String> = all.into_iter().filter(|key| there.get(key) != here.get(key)).collect();
    names.join(", ")
}

#[cfg(test)]
mod tests {
    use api::Query;

    use super::*;

    #[test]
    fn only_what_differs_is_to_do_and_the_fields_are_named() {
        let content = json!({ "Name": "a", "Rules": "x", "Description": "" });
        let item = |here: Option<&Value>| {
            let request = Request::get("/", Query::default());
            Item::new(Kind::Policies, "", "a").compare(&content, here, request)
        };
        assert_eq!((item(None).step, item(None).requests.len()), (Step::Create, 1));
        assert_eq!((item(Some(&content)).step, item(Some(&content)).requests.len()), (Step::Equal, 0));
        let other = json!({ "Name": "a", "Rules": "y", "More": 1 });
        assert_eq!(item(Some(&other)).step, Step::Change("Description, More, Rules".to_owned()));
    }
}
