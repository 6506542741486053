//! Views as JSON trees, for callers that put them into one.

use model::{Deployment, Eval, Node};
use scheduler::UnmetDependency;
use serde_json::{Value, json};

use super::{DeploymentDetails, Evaluation, NodeDetails, describe_dependency};

pub(crate) fn deployment(deployment: &Deployment) -> Value {
    json!(DeploymentDetails::from(deployment))
}

pub(crate) fn eval(eval: &Eval) -> Value {
    json!(Evaluation::from(eval))
}

pub(crate) fn node(node: &Node) -> Value {
    json!(NodeDetails::from(node))
}

pub(crate) fn unmet_dependency(dependency: &UnmetDependency) -> Value {
    json!(describe_dependency(dependency))
}
