//! Changes to deployments.

use crate::view::view;

view! {
    /// Names a deployment, for changes that have no options.
    DeploymentRequest {
        /// The deployment that the path names.
        #[serde(rename = "DeploymentID")]
        deployment_id: String,
    }

    /// Pauses or resumes a deployment.
    PauseDeploymentRequest {
        /// The deployment that the path names.
        #[serde(rename = "DeploymentID")]
        deployment_id: String,
        /// False resumes it.
        pause: bool,
    }

    /// Promotes canaries.
    PromoteDeploymentRequest {
        /// The deployment that the path names.
        #[serde(rename = "DeploymentID")]
        deployment_id: String,
        /// Promotes those of all groups.
        all: bool,
        /// The groups to promote otherwise.
        groups: Vec<String>,
    }

    /// Sets the health of a deployment's allocations by hand.
    AllocHealthRequest {
        /// The allocations to mark as healthy.
        #[serde(rename = "HealthyAllocationIDs")]
        healthy_allocation_ids: Vec<String>,
        /// The allocations to mark as unhealthy.
        #[serde(rename = "UnhealthyAllocationIDs")]
        unhealthy_allocation_ids: Vec<String>,
    }
}
