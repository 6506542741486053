//! `/v1/operator/snapshot`
//!
//! Limits: an archive has [`MAX_ARCHIVE`] bytes at most, either way. One is written at a time, and counts toward the budget of
//! answers until it has been sent.

use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use http::{HeaderName, HeaderValue};
use keyring::{KeySource, SnapshotKey};
use sha2::{Digest as _, Sha256};
use tokio::sync::Mutex;

use crate::answer::ReplyBody;
use crate::authorize::Capability;
use crate::cluster::Cluster;
use crate::route::{Method, Reach, handler};
use crate::{ApiError, Call, Reply, Route};

const PATH: &str = "/v1/operator/snapshot";
const ARCHIVE: &str = "application/x-gzip";
const DIGEST: HeaderName = HeaderName::from_static("digest");
/// Secret of the key that the root keys are sealed with, in base64. Without it the servers' configuration counts.
const KEY: HeaderName = HeaderName::from_static("x-nomad-snapshot-key");
/// The header with the number of unreadable variables in a restored state.
const UNREADABLE: HeaderName = HeaderName::from_static("x-nomad-unreadable-variables");
/// Largest archive that is taken, in bytes.
const MAX_ARCHIVE: usize = 512 << 20;

/// The endpoints that save and restore the state.
pub(super) fn routes<C: Cluster>() -> Vec<Route<C>> {
    let saving = Arc::new(Mutex::new(()));
    let save = handler(move |call| save::<C>(call, Arc::clone(&saving)))
        .produces(ARCHIVE)
        .never_blocks()
        .flags(&["without_keys"]);
    let restore = handler(restore::<C>).consumes(ARCHIVE).flags(&["without_keys"]);
    vec![
        Route::of_cluster(Method::Get, PATH, &[Capability::Operator("snapshot-save")], Reach::Region, save),
        Route::of_cluster(Method::Write, PATH, &[Capability::Management], Reach::Leader, restore),
    ]
}

/// Returns the source of the key that seals the root keys.
fn key_source<C: Cluster>(call: &Call<C>) -> Result<KeySource, ApiError> {
    if call.query.raw.text("without_keys") == "true" {
        return Ok(KeySource::None);
    }
    let Some(secret) = call.parts.headers.get(KEY) else { return Ok(KeySource::Configured) };
    let key = STANDARD.decode(secret.as_bytes()).ok().and_then(|secret| SnapshotKey::from_secret(&secret));
    let unreadable = || ApiError::bad_request(format!("header {KEY} is not a secret of 32 bytes in base64"));
    key.map(KeySource::Given).ok_or_else(unreadable)
}

/// `GET /v1/operator/snapshot`
async fn save<C: Cluster>(mut call: Call<C>, saving: Arc<Mutex<()>>) -> Result<Reply, ApiError> {
    let (backend, key) = (Arc::clone(&call.backend), key_source(&call)?);
    let turn = saving.lock_owned().await;

    // Writing cannot be interrupted, so it keeps the turn even if the caller leaves.
    let writing = tokio::spawn(async move { (backend.save_state(key).await, turn) });
    let (archive, _turn) = writing.await.map_err(|error| ApiError::internal(error.to_string()))?;
    let archive = archive?;
    let digest = call.account.urgent_scan(|| digest_of(&archive)).await?;

    // An archive costs too much to be made twice, so it waits for its memory. The turn keeps others from piling up.
    let charge = match call.account.charge(archive.len()) {
        Ok(charge) => charge,
        Err(shortage) => {
            call.account.reserve(shortage).await?;
            call.account.charge(archive.len())?
        }
    };
    Ok(Reply::new(ReplyBody::Stream(ARCHIVE, charge.attach(archive).into())).with_header(DIGEST, digest))
}

fn digest_of(archive: &Bytes) -> Result<HeaderValue, ApiError> {
    let sum = STANDARD.encode(Sha256::digest(archive));
    HeaderValue::try_from(format!("sha-256={sum}"))
        .map_err(|_| ApiError::internal("the sum of the snapshot has no written form"))
}

/// `PUT /v1/operator/snapshot`
async fn restore<C: Cluster>(mut call: Call<C>) -> Result<Reply, ApiError> {
    let archive = call.take_body_up_to(MAX_ARCHIVE).await?;
    let unreadable = call.backend.restore_state(archive, key_source(&call)?).await?;
    Ok(Reply::empty().with_header(UNREADABLE, HeaderValue::from(unreadable)))
}
