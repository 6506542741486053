//! The client part of an agent, as the HTTP API sees it.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::sync::Arc;

use client::{Client, ControlError, FileEntry, Metadata};
use futures::FutureExt;
use futures::future::BoxFuture;
use http_api::cluster::{FileInfo, LocalClient, NodeMetadata};
use http_api::routes::MadeVolume;
use http_api::stats::{AllocStatistics, CheckStatus, HostStatistics};
use http_api::{ApiError, ErrorKind, TaskCommand};
use model::link::AllocPush;
use model::{
    AllocId, CsiError, CsiRequest, CsiResponse, DynamicVolume, NodeId, Timestamp, UsageOf, UsageSeries,
};
use wire::with_causes;

use crate::{show_stats, task_command};

/// A client behind the API's trait.
pub(crate) struct ApiClient(pub(crate) Arc<Client>);

impl LocalClient for ApiClient {
    fn node(&self) -> NodeId {
        self.0.node_id()
    }

    fn knows(&self, alloc: AllocId) -> bool {
        self.0.knows(alloc)
    }

    fn is_running(&self, alloc: AllocId, task: &str) -> Option<bool> {
        self.0.is_running(alloc, task)
    }

    fn list(&self, alloc: AllocId, path: &str) -> io::Result<Vec<FileInfo>> {
        Ok(self.0.list(alloc, path)?.into_iter().map(file_info).collect())
    }

    fn stat(&self, alloc: AllocId, path: &str) -> io::Result<FileInfo> {
        self.0.stat(alloc, path).map(file_info)
    }

    fn open(&self, alloc: AllocId, path: &str) -> io::Result<File> {
        self.0.open(alloc, path)
    }

    fn data(&self, alloc: AllocId) -> io::Result<Option<(File, std::path::PathBuf)>> {
        self.0.data(alloc)
    }

    fn host_stats(&self) -> HostStatistics {
        show_stats::host(&self.0.host_stats())
    }

    fn alloc_stats(&self, alloc: AllocId, task: Option<String>) -> BoxFuture<'_, Option<AllocStatistics>> {
        async move {
            let stats = self.0.alloc_stats(alloc, task.as_deref()).await;
            stats.map(|stats| show_stats::alloc(&stats))
        }
        .boxed()
    }

    fn usage(&self, of: &UsageOf, since: Timestamp) -> Vec<UsageSeries> {
        self.0.usage(of, since)
    }

    fn checks(&self, alloc: AllocId) -> Vec<CheckStatus> {
        self.0.checks(alloc).iter().map(show_stats::check).collect()
    }

    fn exec(
        &self,
        alloc: AllocId,
        task: String,
        command: Vec<String>,
        terminal: bool,
    ) -> BoxFuture<'_, Result<TaskCommand, ApiError>> {
        async move {
            let request = task_command::request(command, terminal);
            let session = self.0.exec(alloc, &task, request).await.map_err(internal)?;
            task_command::of_session(session).map_err(|error| ApiError::internal(error.to_string()))
        }
        .boxed()
    }

    fn collect_garbage(&self, alloc: Option<AllocId>) -> BoxFuture<'_, Result<(), ApiError>> {
        async move { self.0.collect_garbage(alloc).await.map_err(internal) }.boxed()
    }

    fn foreign_allocs(&self) -> BoxFuture<'_, Result<AllocPush, String>> {
        async move { self.0.foreign_allocs().await.map_err(|error| error.to_string()) }.boxed()
    }

    fn stop_foreign(&self, alloc: Option<AllocId>) -> BoxFuture<'_, Result<usize, ApiError>> {
        async move { self.0.stop_foreign(alloc).await.map_err(bad_request) }.boxed()
    }

    fn metadata(&self) -> NodeMetadata {
        metadata(self.0.metadata())
    }

    fn apply_metadata(
        &self,
        changes: BTreeMap<String, Option<String>>,
    ) -> BoxFuture<'_, Result<NodeMetadata, ApiError>> {
        async move {
            let changed = self.0.change_metadata(changes).await;
            changed.map(metadata).map_err(bad_request)
        }
        .boxed()
    }

    fn restart(
        &self,
        alloc: AllocId,
        task: Option<String>,
        ended: bool,
    ) -> BoxFuture<'_, Result<(), ApiError>> {
        async move { self.0.restart(alloc, task.as_deref(), ended).await.map_err(internal) }.boxed()
    }

    fn create_volume(&self, volume: DynamicVolume) -> BoxFuture<'_, Result<MadeVolume, String>> {
        async move { self.0.create_volume(&volume).await.map(made).map_err(|error| with_causes(&error)) }
            .boxed()
    }

    fn register_volume(&self, volume: DynamicVolume) -> BoxFuture<'_, Result<MadeVolume, String>> {
        async move { self.0.register_volume(&volume).await.map(made).map_err(|error| with_causes(&error)) }
            .boxed()
    }

    fn delete_volume(&self, volume: DynamicVolume) -> BoxFuture<'_, Result<(), String>> {
        async move { self.0.delete_volume(&volume).await.map_err(|error| with_causes(&error)) }.boxed()
    }

    fn call_csi(&self, request: CsiRequest) -> BoxFuture<'_, Result<CsiResponse, CsiError>> {
        self.0.call_csi(request).boxed()
    }

    fn signal(
        &self,
        alloc: AllocId,
        task: Option<String>,
        signal: String,
    ) -> BoxFuture<'_, Result<(), ApiError>> {
        async move { self.0.signal(alloc, task.as_deref(), &signal).await.map_err(internal) }.boxed()
    }
}

fn internal(error: ControlError) -> ApiError {
    ApiError::internal(error.to_string()).with_kind(kind_of(&error))
}

fn bad_request(error: ControlError) -> ApiError {
    ApiError::bad_request(error.to_string()).with_kind(kind_of(&error))
}

const fn kind_of(error: &ControlError) -> ErrorKind {
    match error {
        ControlError::UnknownAlloc(_) | ControlError::UnknownTask(_) => ErrorKind::NotFound,
        ControlError::Ended | ControlError::NotEnded(_) | ControlError::NotRunning => ErrorKind::Conflict,
        ControlError::InvalidSignal(_) | ControlError::NotForeign(_) | ControlError::TooMuchMetadata(_) => {
            ErrorKind::Invalid
        }
        ControlError::ExecDisabled => ErrorKind::PermissionDenied,
        ControlError::ShuttingDown => ErrorKind::Unavailable,
        ControlError::Driver(_) => ErrorKind::Failed,
    }
}

fn metadata(metadata: Metadata) -> NodeMetadata {
    let Metadata { all, dynamic, fixed } = metadata;
    NodeMetadata { all, dynamic, fixed }
}

fn made(volume: client::NodeVolume) -> MadeVolume {
    MadeVolume { path: volume.path, bytes: volume.bytes }
}

fn file_info(file: FileEntry) -> FileInfo {
    FileInfo {
        name: file.name,
        is_dir: file.is_dir,
        size: file.size,
        mode: file.mode,
        modified: file.modified,
    }
}
