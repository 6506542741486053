//! The task: one process, container or machine, and what it needs around it.

use crate::document;
use crate::document::{Any, Choice, GoMap, key, label};
use crate::word::words;
use crate::{
    Affinity, Artifact, Constraint, ConsulBlock, Identity, Nanos, Resources, Restart, Scaling, SecretBlock,
    Service, Template, Vault, VolumeMount,
};

document! {
    /// One process, container or machine.
    Task / TaskDraft {
        /// Name of the task, unique within the group.
        name: String = "Name" val show => label(),
        /// Driver that runs the task, such as `docker`, `exec` or `raw_exec`; required.
        driver: String = "Driver" val show => key("driver").replaces(),
        /// User that the task runs as; by default `nobody` with `exec` and `java`, the image's in a container, and the
        /// agent's with `raw_exec`.
        user: String = "User" val show => key("user").replaces(),
        /// The program or image to run, in the keys of the task's driver.
        config: Option<Any> = "Config" ptr show => key("config").replaces(),
        /// A further rule that the group's node must meet.
        constraints: Vec<Constraint> = "Constraints" ptr show => key("constraint"),
        /// A further preference among nodes for the group.
        affinities: Vec<Affinity> = "Affinities" ptr show => key("affinity"),
        /// Environment variables, whose values may use the task's own, such as `${NOMAD_PORT_http}`, but not each other.
        env: GoMap = "Env" ptr show => key("env").replaces(),
        /// A service that is registered while this task runs; it cannot have a `connect` block.
        services: Vec<Service> = "Services" ptr show => key("service"),
        /// CPU, memory and devices that are reserved for the task.
        resources: Option<Resources> = "Resources" ptr show => key("resources"),
        /// Overrides the group's `restart` block, key by key.
        restart: Option<Restart> = "RestartPolicy" ptr show => key("restart"),
        /// Metadata that overrides the group's, and that the task sees as `NOMAD_META_<key>`.
        meta: GoMap = "Meta" ptr show => key("meta").replaces_if("the task gets other values"),
        /// Time between `kill_signal` and SIGKILL, up to the client's `max_kill_timeout`.
        kill_timeout: Nanos = "KillTimeout" ptr show => key("kill_timeout").default("5s"),
        /// Rotation of the task's standard output and standard error.
        log_config: Option<LogConfig> = "LogConfig" ptr show => key("logs"),
        /// A file, archive or repository that is downloaded before the task starts.
        artifacts: Vec<Artifact> = "Artifacts" ptr show => key("artifact").replaces(),
        /// Gives the task a Vault token, which its templates use too.
        vault: Option<Vault> = "Vault" ptr show => key("vault").replaces(),
        /// Gives this task a Consul token, if the servers have a `task_identity`.
        consul: Option<ConsulBlock> = "Consul" ptr show => key("consul"),
        /// A file that is rendered before the task starts, and again whenever its data changes.
        templates: Vec<Template> = "Templates" ptr show => key("template").replaces(),
        /// Writes the payload of a dispatched job to a file.
        dispatch_payload: Option<DispatchPayload> = "DispatchPayload" ptr show => key("dispatch_payload"),
        /// Mounts one of the group's volumes into the task; not with `raw_exec`.
        volume_mounts: Vec<VolumeMount> = "VolumeMounts" ptr show => key("volume_mount").replaces(),
        /// Registers the task as a CSI storage plugin.
        csi_plugin: Option<CsiPlugin> = "CSIPluginConfig" omit show => key("csi_plugin").replaces(),
        /// Stops the group's other tasks when this one ends; one task of a group may set it.
        leader: bool = "Leader" val show => key("leader"),
        /// Time between deregistering the task's services and sending `kill_signal`.
        shutdown_delay: Nanos = "ShutdownDelay" val show => key("shutdown_delay"),
        /// Signal that asks the task to stop, such as `SIGTERM`; by default `SIGINT`, or the image's own.
        kill_signal: String = "KillSignal" val show => key("kill_signal"),
        /// Marks the proxy tasks that servers add, as in `connect-proxy:web`; leave it unset.
        kind: String = "Kind" val show => key("kind"),
        /// A policy labelled `cpu` or `mem`, which is only stored for an external autoscaler.
        scaling_policies: Vec<Scaling> = "ScalingPolicies" ptr show
            => key("scaling").by_hand().without_defaults(),
        /// The default workload identity.
        identity: Option<Identity> = "Identity" ptr show => key("identity").by_hand().replaces(),
        /// A signed token (JWT) that identifies the workload to the cluster's API or to other systems.
        identities: Vec<Identity> = "Identities" ptr show => key("identity").replaces(),
        /// A secret that is fetched before the task starts, for use as `${secret.NAME.KEY}`.
        secrets: Vec<SecretBlock> = "Secrets" ptr show => key("secret").replaces(),
        /// A named command that `nomadctl action` runs inside the task.
        actions: Vec<Action> = "Actions" ptr show => key("action"),
        /// Not supported: a job with this block is refused.
        schedule: Option<TaskSchedule> = "Schedule" ptr show => key("schedule"),
        /// Runs the task before, beside or after the main tasks, which are those without this block.
        lifecycle: Option<Lifecycle> = "Lifecycle" ptr show => key("lifecycle"),
    }
}

document! {
    /// The phase in which a task runs, relative to the others of its group.
    Lifecycle / LifecycleDraft {
        /// Moment at which the task starts: before the main tasks, once they run, or after they have ended.
        hook: Choice<LifecycleHook> = "Hook" val show => key("hook").required(),
        /// Keeps the task running as long as the main tasks, instead of running it once to completion.
        sidecar: bool = "Sidecar" val show => key("sidecar"),
    }
}

words! {
    /// The moment at which a task starts.
    LifecycleHook {
        /// Before the main tasks.
        Prestart = "prestart",
        /// Once they run.
        Poststart = "poststart",
        /// After they have ended.
        Poststop = "poststop",
    }
}

document! {
    /// Rotation of a task's logs.
    LogConfig / LogConfigDraft {
        /// Number of files to keep for each stream.
        max_files: i64 = "MaxFiles" ptr show => key("max_files").default("10"),
        /// Size of one file in MB; multiplied by `max_files`, it must be less than the group's `ephemeral_disk`.
        max_file_size_mb: i64 = "MaxFileSizeMB" ptr show => key("max_file_size").default("10"),
        /// Ignored; use `disabled`.
        enabled: Option<bool> = "Enabled" ptr none => key("enabled"),
        /// Turns off the collection of the task's output.
        disabled: bool = "Disabled" ptr show => key("disabled").default("false").replaces(),
    }
}

document! {
    /// The destination of a dispatch's payload.
    DispatchPayload / DispatchPayloadDraft {
        /// Path of the file, relative to the task's `local` directory.
        file: String = "File" val show => key("file"),
    }
}

document! {
    /// A command that people may run in a task.
    Action / ActionDraft {
        /// Name of the action, unique within the task.
        name: String = "Name" val show => label(),
        /// Program to run.
        command: String = "Command" val show => key("command").required(),
        /// Arguments of the program, which are not interpolated.
        args: Vec<String> = "Args" val show => key("args"),
    }
}

document! {
    /// The schedule on which a task runs.
    TaskSchedule / TaskScheduleDraft {
        /// Hours during which the task runs; not supported.
        cron: Option<TaskCron> = "Cron" ptr show => key("cron"),
    }
}

document! {
    /// The schedule of a task.
    TaskCron / TaskCronDraft {
        /// Time at which the task starts; not supported.
        start: String = "Start" val show => key("start"),
        /// Time at which the task stops; not supported.
        end: String = "End" val show => key("end"),
        /// Time zone of both times; not supported.
        timezone: String = "Timezone" val show => key("timezone"),
    }
}

document! {
    /// Makes a task a CSI plugin.
    CsiPlugin / CsiPluginDraft {
        /// Name by which volumes refer to the plugin; required.
        id: String = "ID" val show => key("id"),
        /// Whether the task mounts volumes on its node, manages them at the storage provider, or does both; required.
        plugin_type: Choice<CsiPluginType> = "Type" val show => key("type"),
        /// Directory in the task where the plugin creates its socket, `csi.sock`.
        mount_dir: String = "MountDir" val show => key("mount_dir").default("/csi").also_if_empty(),
        /// Directory in the task where volumes are staged and published, which must not be below `mount_dir`.
        stage_publish_base_dir: String = "StagePublishBaseDir" val show
            => key("stage_publish_base_dir").default("/local/csi").also_if_empty(),
        /// Time that the plugin has to become healthy.
        health_timeout: Nanos = "HealthTimeout" val show => key("health_timeout").default("30s"),
    }
}

words! {
    /// The services of a CSI plugin.
    CsiPluginType {
        /// It mounts volumes on its node.
        Node = "node",
        /// It manages volumes at their provider.
        Controller = "controller",
        /// It does both.
        Monolith = "monolith",
    }
}
