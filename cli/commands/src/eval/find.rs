//! Evaluations by the beginning of their id.

use api::Client;
use frontend::CommandError;
use frontend::format::Length;

use crate::id_prefix::IdPrefix;
use crate::show;

/// Returns the id of the only evaluation with this prefix.
pub(crate) async fn find_eval(client: &Client, prefix: &str, length: Length) -> Result<String, CommandError> {
    let list = async |query| client.evals().list(query).await;
    let asked = IdPrefix::new(prefix)?.matches(list, |eval| &eval.id).await;
    match asked.map_err(|error| CommandError::request("querying evaluation", &error))?.as_slice() {
        [] => Err(CommandError::not_found(format!("No evaluation(s) with prefix or id {prefix:?} found"))),
        [only] => Ok(only.id.clone()),
        several => {
            let table = show::eval_list(several, length);
            Err(CommandError::ambiguous(format!("Prefix matched multiple evaluations\n\n{table}")))
        }
    }
}
