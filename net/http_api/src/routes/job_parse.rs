//! `/v1/jobs/parse`: the text of a job file to JSON.
//!
//! Limits: no file and no environment functions exist here. The parser's memory counts as that of the request's body.

use api::request::JobParseRequest;
use model::Job;

use crate::answer::ReplyBody;
use crate::body::WORKING_MEMORY;
use crate::cluster::Cluster;
use crate::views::Doc;
use crate::{ApiError, Call, Json, ParseJobError, ParseRequest, Reply};

/// Bytes for the first attempt: plenty for usual job files, and few enough for several to be parsed at once.
const USUAL_MEMORY: usize = 48 << 20;

/// `PUT /v1/jobs/parse`
pub(super) async fn parse<C: Cluster>(mut call: Call<C>) -> Result<Json<Doc<'static, Job>>, ApiError> {
    let JobParseRequest { job_hcl: source, variables, canonicalize } = call.take().await?;
    let request = ParseRequest { source, variables, canonicalize };
    if request.source.is_empty() {
        return Err(ApiError::bad_request("Job spec is empty"));
    }

    call.reserve_memory(USUAL_MEMORY).await?;
    let mut parsed = call.backend.parse_job(&request, USUAL_MEMORY).await;
    if matches!(parsed, Err(ParseJobError::Memory(_))) {
        call.reserve_memory(WORKING_MEMORY).await?;
        parsed = call.backend.parse_job(&request, WORKING_MEMORY).await;
    }
    Ok(Json::assume(Reply::new(ReplyBody::Json(parsed?))))
}
