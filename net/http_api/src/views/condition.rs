//! Conditions of agents.

use api::view::ConditionView;
use model::AgentCondition;

pub(crate) fn condition_view(condition: &AgentCondition) -> ConditionView {
    ConditionView {
        kind: condition.kind.as_str().to_owned(),
        subject: condition.subject.to_string(),
        message: condition.message.to_string(),
        remedy: condition.kind.remedy().to_owned(),
        since: condition.since.to_string(),
    }
}
