//! Services by the beginning of their name.

use api::view::NamespaceServicesView;
use api::{Client, Query};
use frontend::{CommandError, ErrorKind};

use crate::show;

/// Returns the name of the service that is called so, or of the only one whose name begins so.
pub(super) async fn find_service(client: &Client, wanted: &str) -> Result<String, CommandError> {
    let asked = client.services().list(Query::prefix(wanted)).await;
    let found = asked.map_err(|error| CommandError::request("listing service registrations", &error))?.value;
    // The route ignores the prefix, as Nomad's does.
    let matching: Vec<&str> = names(&found).filter(|name| name.starts_with(wanted)).collect();
    match matching[..] {
        _ if matching.contains(&wanted) => Ok(wanted.to_owned()),
        [only] => Ok(only.to_owned()),
        [] if names(&found).count() < 2 => {
            Err(CommandError::not_found(format!("No service registrations with prefix {wanted:?} found")))
        }
        _ => {
            let table = show::service_list(&found, false);
            let kind = if matching.is_empty() { ErrorKind::NotFound } else { ErrorKind::Ambiguous };
            Err(CommandError::new(kind, format!("Prefix matched multiple services\n\n{table}")))
        }
    }
}

fn names(found: &[NamespaceServicesView]) -> impl Iterator<Item = &str> {
    found.iter().flat_map(|namespace| &namespace.services).map(|service| service.service_name.as_str())
}
