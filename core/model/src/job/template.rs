//! Files that are fetched or rendered before a task starts.

use crate::document::{Choice, GoMap, key};
use crate::word::words;
use crate::{Nanos, document};

document! {
    /// A file or archive fetched before a task starts.
    Artifact / ArtifactDraft {
        /// Address to download, such as `https://…`, `git::…` or `s3::…`; required.
        source: String = "GetterSource" ptr show => key("source"),
        /// Options of the download, such as `checksum = "sha256:…"`, `archive = false` to leave an archive packed, or
        /// Git's `ref`.
        options: GoMap = "GetterOptions" ptr show => key("options").block_only(),
        /// Headers of an HTTP request.
        headers: GoMap = "GetterHeaders" ptr show => key("headers").block_only(),
        /// Whether the source decides what is downloaded, or `destination` names a single file, or a directory.
        mode: Choice<ArtifactMode> = "GetterMode" ptr show => key("mode").default("any").also_if_empty(),
        /// Accepts any certificate from the server.
        insecure: bool = "GetterInsecure" ptr show => key("insecure").default("false"),
        /// Path to download to, relative to the task's directory; in `local/` by default.
        destination: String = "RelativeDest" ptr show => key("destination"),
        /// Makes the task's user the owner of the files.
        chown: bool = "Chown" val show => key("chown"),
    }
}

words! {
    /// The form of an artifact's destination.
    ArtifactMode {
        /// The source decides.
        Any = "any",
        /// A single file.
        File = "file",
        /// A directory.
        Dir = "dir",
    }
}

document! {
    /// A file rendered before a task starts, and again when its data change.
    Template / TemplateDraft {
        /// Path of a template file in the task's directory, such as an artifact; this or `data` is required.
        source: String = "SourcePath" ptr show => key("source").default(""),
        /// Path of the rendered file, relative to the task's directory, such as `local/app.conf`; required.
        destination: String = "DestPath" ptr show => key("destination").default(""),
        /// Text of the template, in Go's template syntax.
        data: String = "EmbeddedTmpl" ptr show => key("data").default(""),
        /// Action on the task when the rendered file changes.
        change_mode: Choice<ChangeMode> = "ChangeMode" ptr show
            => key("change_mode").default("restart").also_in_parser(),
        /// Command that runs in the task with the change mode `script`.
        change_script: Option<ChangeScript> = "ChangeScript" ptr show => key("change_script"),
        /// Signal to send with the change mode `signal`; `SIGHUP` by default.
        change_signal: String = "ChangeSignal" ptr show => key("change_signal"),
        /// Longest random wait before the action, so that allocations do not all react at once.
        splay: Nanos = "Splay" ptr show => key("splay").default("5s").also_in_parser(),
        /// Permissions of the file, in octal.
        perms: String = "Perms" ptr show => key("perms").default("0644").also_if_empty().also_in_parser(),
        /// Numeric ID of the user that owns the file.
        uid: Option<i64> = "Uid" ptr show => key("uid"),
        /// Numeric ID of the group that owns the file.
        gid: Option<i64> = "Gid" ptr show => key("gid"),
        /// Text that opens a template action.
        left_delimiter: String = "LeftDelim" ptr show => key("left_delimiter").default("{{"),
        /// Text that closes a template action.
        right_delimiter: String = "RightDelim" ptr show => key("right_delimiter").default("}}"),
        /// Adds the file's `KEY=value` lines to the task's environment; not with the change mode `signal`.
        env: bool = "Envvars" ptr show => key("env").default("false"),
        /// Ignored; accepted for old job files.
        vault_grace: Nanos = "VaultGrace" ptr show => key("vault_grace").default("0s"),
        /// Lets changing data settle before the file is rendered again.
        wait: Option<TemplateWait> = "Wait" ptr show => key("wait"),
        /// Renders the file once, and does not follow later changes.
        once: bool = "Once" ptr show => key("once").default("false"),
        /// Fails when the template reads a key that a map does not have; otherwise a missing item of a variable is empty.
        error_on_missing_key: bool = "ErrMissingKey" val show => key("error_on_missing_key"),
    }
}

words! {
    /// The action on a task whose template has changed.
    ChangeMode {
        /// None.
        Noop = "noop",
        /// It is restarted.
        Restart = "restart",
        /// It gets a signal.
        Signal = "signal",
        /// A command runs in it.
        Script = "script",
    }
}

document! {
    /// Script that runs when a template changed.
    ChangeScript / ChangeScriptDraft {
        /// Program to run; required.
        command: String = "Command" ptr show => key("command").default(""),
        /// Arguments of the program.
        args: Vec<String> = "Args" ptr show => key("args").default("[]").also_in_parser(),
        /// Time that the program may take.
        timeout: Nanos = "Timeout" ptr show => key("timeout").default("5s").also_in_parser(),
        /// Kills the task if the program fails.
        fail_on_error: bool = "FailOnError" val show => key("fail_on_error"),
        /// Also runs the program once the task has started with the first rendering.
        run_on_first_render: bool = "RunOnFirstRender" val show => key("run_on_first_render"),
    }
}

document! {
    /// Bounds of the wait for data to settle.
    TemplateWait / TemplateWaitDraft {
        /// Time for which the data must stay unchanged.
        min: Option<Nanos> = "Min" ptr show => key("min"),
        /// Longest wait while the data keeps changing.
        max: Option<Nanos> = "Max" ptr show => key("max"),
    }
}
