//! The kind of value that a flag or an argument takes, as told by its type and its `value_name`.

use std::any::TypeId;
use std::path::PathBuf;

use clap::Arg;

use super::cluster::Resource;
use super::line::Line;

pub(super) enum ValueKind {
    File,
    Context,
    /// Fixed words; none for free text.
    Choice(Vec<String>),
    Cluster(&'static [Resource]),
}

impl ValueKind {
    pub(super) fn of(arg: &Arg, line: &Line<'_>) -> ValueKind {
        let name = arg.get_value_names().and_then(|names| names.first()).map_or("", |name| name.as_str());
        let flag = arg.get_long().unwrap_or_default();
        let is_argument = arg.is_positional();

        if arg.get_value_parser().type_id() == TypeId::of::<PathBuf>() {
            return ValueKind::File;
        }
        if ["consul-", "vault-", "from-"].iter().any(|system| flag.starts_with(system)) && name != "path" {
            return ValueKind::choices(arg, name);
        }

        ValueKind::Cluster(match (line.path.as_slice(), if name == "id" { flag } else { name }) {
            (["var", ..], "path" | "path|@file|-" | "prefix") if is_argument => &[Resource::Variable],
            // These paths are not on this host.
            ([.., "fs" | "api"], "path") if is_argument => return ValueKind::choices(arg, name),
            (_, "path" | "file" | "filename" | "dir" | "job file" | "input" | "input source" | "program") => {
                return ValueKind::File;
            }
            (_, "context") => return ValueKind::Context,

            (["status" | "ui"], _) if is_argument => &[Resource::Job, Resource::Alloc, Resource::Node],
            (_, "allocation") if line.flag("job") == Some("true") => &[Resource::Job],
            (_, "job" | "parameterized job") | (["job", "queue"], "prefix") => &[Resource::Job],
            (_, "allocation" | "alloc") => &[Resource::Alloc],
            (_, "node" | "node-id") => &[Resource::Node],
            (_, "evaluation" | "evaluation id") => &[Resource::Eval],
            (_, "deployment" | "deployment id") => &[Resource::Deployment],
            (_, "group") => &[Resource::Group],
            (_, "task") => &[Resource::Task],
            (_, "namespace") => &[Resource::Namespace],
            (_, "region") => &[Resource::Region],
            (_, "node pool" | "pool") => &[Resource::NodePool],
            (_, "service") => &[Resource::Service],
            (_, "quota") => &[Resource::Quota],
            (_, "plugin") => &[Resource::Plugin],
            (_, "volume") if is_argument => &[Resource::CsiVolume, Resource::HostVolume],
            (["acl", ..], "policy") => &[Resource::AclPolicy],
            (["acl", ..], "role") if is_argument => &[Resource::AclRole],
            (["acl", ..], "accessor") => &[Resource::AclToken],
            (["acl" | "login", ..], "method") => &[Resource::AuthMethod],
            _ => return ValueKind::choices(arg, name),
        })
    }

    fn choices(arg: &Arg, name: &str) -> ValueKind {
        if name.contains('|') && !arg.is_positional() {
            return ValueKind::Choice(name.split('|').map(str::to_owned).collect());
        }
        ValueKind::Choice(arg.get_possible_values().iter().map(|value| value.get_name().to_owned()).collect())
    }
}
