//! The spec of a container, in the form that Podman's create call takes.

use driver::StartError;
use driver::signal::Signal;
use serde_json::{Value, json};

use super::config::size;
use super::network::{self, namespace};
use super::{Libpod, PodmanSettings};
use crate::config::Config;
use crate::container::{self, Parts};
use crate::{limits, mounts};

/// Returns the spec without its log configuration. Fails for what the node does not have or does not allow.
pub(super) fn spec(parts: &Parts<'_>, podman: &PodmanSettings, libpod: &Libpod) -> Result<Value, StartError> {
    let Parts { settings, config, task, connection, .. } = parts;
    let reserved =
        task.devices.iter().map(|file| format!("{}:{}:{}", file.host_path, file.task_path, file.permissions));
    let devices = config.list("devices").into_iter().flatten().chain(reserved);
    let rlimit = |(name, (soft, hard)): (&String, &(i64, i64))| json!({ "type": name, "soft": soft.cast_unsigned(), "hard": hard.cast_unsigned() });
    let mut spec = json!({
        "name": container::name(&task.id),
        "image": parts.image,
        "entrypoint": config.list("entrypoint"),
        "command": container::command(config),
        "work_dir": config.filled("working_dir"),
        "env": task.env,
        "user": task.user,
        "labels": container::labels(parts),
        "terminal": config.bool("tty"),
        "stop_timeout": container::whole_seconds(task.kill_timeout),
        "stop_signal": task.kill_signal.map(Signal::number),
        "init": config.bool("init"),
        "init_path": config.filled("init_path").map(|path| mounts::host_path(settings, task, &path)).transpose()?,
        "sysctl": config.text_map("sysctl"),
        "shm_size": size(config, "shm_size"),
        "oom_score_adj": config.int("oom_score_adj"),
        "r_limits": config.ulimits.iter().map(rlimit).collect::<Value>(),
        "devices": devices.map(|path| json!({ "path": path })).collect::<Value>(),
        "ipcns": config.filled("ipc_mode").map(|mode| namespace(&mode, &task.id)),
        "cgroup_parent": container::cgroup_parent(task, connection).filter(|_| !libpod.rootless),
    });
    // Only cgroups v2 can be delegated to a user.
    if libpod.cgroup_v2 || !libpod.rootless {
        spec["resource_limits"] = resources(parts, libpod)?;
    }
    set_privileges(&mut spec, parts)?;
    set_security(&mut spec, parts)?;
    if let Some(mode) = config.filled("userns") {
        spec["userns"] = namespace(&mode, &task.id);
        spec["idmappings"] = automatic_ids(&mode)?;
    }
    let mut binds = mounts::binds(settings, config, task)?;
    binds.extend(
        network::set(&mut spec, podman, libpod, config, task)?
            .iter()
            .map(|bind| format!("{bind}{}", mounts::label_suffix(parts.settings))),
    );
    let tmpfs =
        config.list("tmpfs").into_iter().flatten().map(|text| mount("tmpfs", &format!("tmpfs:{text}")));
    spec["mounts"] = binds.iter().map(|text| mount("bind", text)).chain(tmpfs).collect();
    Ok(spec)
}

/// Converts `source:target[:options]`.
fn mount(kind: &str, text: &str) -> Value {
    let mut parts = text.splitn(3, ':');
    let (source, target) = (parts.next(), parts.next());
    let mut options: Vec<&str> = parts.next().unwrap_or_default().split_terminator(',').collect();
    if kind == "bind" && !options.iter().any(|option| matches!(*option, "bind" | "rbind")) {
        options.push("rbind");
    }
    json!({ "type": kind, "source": source, "destination": target, "options": options })
}

fn resources(parts: &Parts<'_>, libpod: &Libpod) -> Result<Value, StartError> {
    let config = parts.config;
    let mut host = json!({});
    limits::set(&mut host, parts.settings, config, parts.task)?;
    Ok(json!({
        "cpu": {
            "shares": host["CpuShares"],
            "cpus": host["CpusetCpus"],
            "period": host["CpuPeriod"],
            "quota": host["CpuQuota"],
        },
        "memory": {
            "limit": host["Memory"],
            "reservation": size(config, "memory_reservation").or(host["MemoryReservation"].as_i64()),
            "swap": size(config, "memory_swap").or(host["MemorySwap"].as_i64()),
            "swappiness": config.int("memory_swappiness").filter(|_| !libpod.cgroup_v2),
        },
        "pids": host["PidsLimit"].as_i64().map(|limit| json!({ "limit": limit })),
    }))
}

fn set_privileges(spec: &mut Value, parts: &Parts<'_>) -> Result<(), StartError> {
    let Parts { settings, config, .. } = parts;
    if !settings.allow_privileged {
        let starts = |key, prefix| config.filled(key).is_some_and(|mode| mode.starts_with(prefix));
        let asked = [
            ("privileged", config.on("privileged")),
            ("devices", config.list("devices").is_some()),
            ("cap_add", limits::capabilities(settings, config).is_err() || adds_all(config)),
            ("ipc_mode", starts("ipc_mode", "host") || starts("ipc_mode", "ns:")),
            ("network_mode", starts("network_mode", "ns:")),
            ("userns", starts("userns", "ns:")),
            ("oom_score_adj", config.int("oom_score_adj").is_some_and(|score| score < 0)),
        ];
        if let Some((key, _)) = asked.iter().find(|(_, asked)| *asked) {
            let text = format!(
                "config.{key}: this value needs allow_privileged in the node's plugin \"podman\" block"
            );
            return Err(StartError::Fatal(text));
        }
    }
    spec["privileged"] = config.on("privileged").into();
    spec["cap_add"] = config.list("cap_add").into();
    spec["cap_drop"] = dropped_capabilities(config).into();
    Ok(())
}

/// Returns `cap_drop` without what `cap_add` names too: Podman refuses a capability that is in both.
fn dropped_capabilities(config: &Config) -> Option<Vec<String>> {
    let plain = |name: &str| name.trim().to_ascii_lowercase().trim_start_matches("cap_").to_owned();
    let added = config.list("cap_add").unwrap_or_default();
    let mut dropped = config.list("cap_drop")?;
    dropped.retain(|name| plain(name) == "all" || added.iter().all(|other| plain(other) != plain(name)));
    Some(dropped)
}

fn adds_all(config: &Config) -> bool {
    config.list("cap_add").into_iter().flatten().any(|name| name.trim().to_ascii_lowercase().ends_with("all"))
}

fn set_security(spec: &mut Value, parts: &Parts<'_>) -> Result<(), StartError> {
    let Parts { config, task, .. } = parts;
    spec["read_only_filesystem"] = config.bool("readonly_rootfs").into();
    spec["apparmor_profile"] = config.filled("apparmor_profile").into();
    let mut labels = config.list("selinux_opts").unwrap_or_default();
    let options = config.list("security_opt").unwrap_or_default();
    let (mut masked, mut unmasked) = (Vec::new(), Vec::new());
    for option in &options {
        match option.split_once(['=', ':']).unwrap_or((option, "")) {
            ("no-new-privileges", value @ ("" | "true" | "false")) => {
                spec["no_new_privileges"] = (value != "false").into()
            }
            ("apparmor", profile) => spec["apparmor_profile"] = profile.into(),
            ("seccomp", name @ ("" | "unconfined")) => spec["seccomp_profile_path"] = name.into(),
            ("seccomp", path) => {
                spec["seccomp_profile_path"] = task.dirs.task.join(path).to_string_lossy().into();
            }
            ("proc-opts", list) => spec["procfs_opts"] = list.split(',').collect(),
            ("label", label) => labels.push(label.to_owned()),
            ("mask", paths) => masked.extend(paths.split(':')),
            ("unmask", paths) => unmasked.extend(paths.split(':')),
            _ => return Err(StartError::Fatal(format!("config.security_opt: unknown option {option:?}"))),
        }
    }
    spec["selinux_opts"] = labels.into();
    spec["mask"] = masked.into();
    spec["unmask"] = unmasked.into();
    Ok(())
}

/// Returns the id mappings of `userns = "auto"`, which Podman expects its client to spell out.
fn automatic_ids(mode: &str) -> Result<Value, StartError> {
    let ("auto", options) = mode.split_once(':').unwrap_or((mode, "")) else { return Ok(Value::Null) };
    let (mut size, mut uids, mut gids) = (0, Vec::new(), Vec::new());
    for option in options.split_terminator(',') {
        let (key, value) = option.split_once('=').unwrap_or((option, ""));
        let numbers: Vec<u32> =
            value.split(':').map(str::parse).collect::<Result<_, _>>().unwrap_or_default();
        match (key, &*numbers) {
            ("size", [given]) => size = *given,
            ("uidmapping" | "gidmapping", [inner, outer, count]) => {
                let list = if key == "uidmapping" { &mut uids } else { &mut gids };
                list.push(json!({ "container_id": inner, "host_id": outer, "size": count }));
            }
            _ => return Err(StartError::Fatal(format!("config.userns: invalid option {option:?}"))),
        }
    }
    let options = json!({ "Size": size, "AdditionalUIDMappings": uids, "AdditionalGIDMappings": gids });
    Ok(json!({ "AutoUserNs": true, "AutoUserNsOpts": options }))
}
