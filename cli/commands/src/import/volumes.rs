//! Volumes: those of storage plugins, and those that were made on a node.
//!
//! Limits: data is never copied. A volume of a node lies on its disk, so it is taken once the same host, by its name, is a
//! node here; directories that an agent's configuration names come with that configuration.

use std::collections::BTreeMap;

use api::{ApiError, Query, Request, segment};
use model::document::DecodeError;
use model::{CsiVolume, DynamicVolume};
use serde_json::{Value, json};

use super::claims::Claims;
use super::documents::content;
use super::item::{Item, Kind, Step};
use super::reader::{Listed, Reader, text};
use super::survey::{Listing, Pair, Side, Survey, namespace};

/// Compares the volumes of storage plugins and of nodes.
pub(super) async fn volumes(survey: &Survey<'_>) -> Result<Vec<Item>, ApiError> {
    let mut items = of_plugins(survey).await?;
    items.extend(of_nodes(survey).await?);
    Ok(items)
}

async fn of_plugins(survey: &Survey<'_>) -> Result<Vec<Item>, ApiError> {
    let pairs = survey
        .pairs(&Listing {
            path: "/v1/volumes?type=csi",
            whole: Some(&|volume| format!("/v1/volume/csi/{}", segment(text(volume, "ID")))),
            identity: &|_, volume| format!("{}/{}", namespace(volume), text(volume, "ID")),
            is_named: true,
            counts: &|_| true,
        })
        .await?;
    if pairs.all.is_empty() {
        return Ok(Vec::new());
    }
    let plugins = match survey.here.list("/v1/plugins?type=csi").await? {
        Listed::Entries(plugins) => plugins.iter().map(|plugin| text(plugin, "ID").to_owned()).collect(),
        Listed::Unknown(_) => Vec::new(),
    };
    Ok(pairs.items(|pair| of_plugin(pair, &plugins)))
}

fn of_plugin(pair: &Pair, plugins: &[String]) -> Item {
    let Pair { there, here } = pair;
    let (namespace, id, plugin) = (namespace(there), text(there, "ID"), text(there, "PluginID"));
    let mut item = Item::new(Kind::Volumes, namespace, id);
    let contents =
        csi_content(there).and_then(|there| Ok((there, here.as_ref().map(csi_content).transpose()?)));
    let (content, known) = match contents {
        Ok(contents) => contents,
        Err(error) => return item.refuse(error.to_string()),
    };
    if here.is_none() && !plugins.iter().any(|known| known == plugin) {
        return item.refuse(format!("no node of this cluster has its storage plugin {plugin:?}"));
    }
    if there.pointer("/MountOptions/MountFlags").is_some_and(|flags| !flags.is_null()) {
        item.notes.push("its mount flags cannot be read there".to_owned());
    }
    let mut body = content.clone();
    body["ID"] = id.into();
    let path = format!("/v1/volume/csi/{}", segment(id));
    let request = Request::put(path, Query::default(), json!({ "Volumes": [body] }));
    item = item.compare(&content, known.as_ref(), request);
    if let Step::Change(fields) = &item.step {
        // Registered again it would lose the flags that cannot be read.
        item.step = Step::Keep(format!("{fields} differ, which 'volume register' changes"));
        item.requests.clear();
    }
    item
}

/// Extracts the fields of a CSI volume that users set, as far as they can be read.
fn csi_content(volume: &Value) -> Result<Value, DecodeError> {
    let mut content = content::<CsiVolume>(volume)?;
    if content["Topologies"].is_null() {
        content["Topologies"] = content["RequestedTopologies"]["Required"].clone();
    }
    if let Some(options) = content["MountOptions"].as_object_mut() {
        options.remove("MountFlags");
    }
    if let Some(fields) = content.as_object_mut() {
        fields.remove("RequestedTopologies");
        fields.remove("Secrets");
    }
    Ok(content)
}

async fn of_nodes(survey: &Survey<'_>) -> Result<Vec<Item>, ApiError> {
    if let Listed::Entries(volumes) = survey.there.list("/v1/volumes?type=host").await?
        && volumes.is_empty()
    {
        return Ok(Vec::new());
    }
    let (there, here) = (Nodes::read(&survey.there).await?, Nodes::read(&survey.here).await?);
    let identity = |side: Side, volume: &Value| {
        let id = text(volume, "NodeID");
        let node = match side {
            Side::There => there.name(id),
            // Its successor needs the volume again.
            Side::Here if here.is_replaced(id) => id,
            Side::Here => here.name(id),
        };
        [namespace(volume), text(volume, "Name"), node].join("/")
    };
    let pairs = survey
        .pairs(&Listing {
            path: "/v1/volumes?type=host",
            whole: Some(&|volume| format!("/v1/volume/host/{}", segment(text(volume, "ID")))),
            identity: &identity,
            is_named: true,
            counts: &|_| true,
        })
        .await?;
    let claims = Claims::read(survey, &pairs.all).await?;
    let mut copies: BTreeMap<String, usize> = BTreeMap::new();
    for pair in &pairs.all {
        *copies.entry(identity(Side::There, &pair.there)).or_default() += 1;
    }

    Ok(pairs.items(|pair| {
        let item = of_node(pair, &there, &here);
        if item.is_to_do() && copies[&identity(Side::There, &pair.there)] > 1 {
            return item
                .refuse("several nodes of that name have it there: use 'volume register' for the right one");
        }
        claims.check(&pair.there, there.name(text(&pair.there, "NodeID")), item)
    }))
}

/// The nodes of a cluster by id, including those that are down, as the old agent of a moved host is.
struct Nodes(BTreeMap<String, Value>);

impl Nodes {
    async fn read(cluster: &Reader<'_>) -> Result<Nodes, ApiError> {
        let Listed::Entries(nodes) = cluster.list("/v1/nodes").await? else {
            return Ok(Nodes(BTreeMap::new()));
        };
        Ok(Nodes(nodes.into_iter().map(|node| (text(&node, "ID").to_owned(), node)).collect()))
    }

    /// The name of a node; its id when that is all that is known.
    fn name<'a>(&'a self, id: &'a str) -> &'a str {
        self.0.get(id).map_or(id, |node| text(node, "Name"))
    }

    /// The ids of the ready nodes with this name.
    fn ready(&self, name: &str) -> Vec<&str> {
        let named = self.0.values().filter(|node| node["Name"] == name && node["Status"] == "ready");
        named.map(|node| text(node, "ID")).collect()
    }

    /// Whether a node is gone, and a ready one has its name.
    fn is_replaced(&self, id: &str) -> bool {
        let ready = self.ready(self.name(id));
        !ready.is_empty() && !ready.contains(&id)
    }
}

fn of_node(pair: &Pair, there: &Nodes, here: &Nodes) -> Item {
    let volume = &pair.there;
    let node = there.name(text(volume, "NodeID"));
    let mut item = Item::new(Kind::Volumes, namespace(volume), format!("{} on {node}", text(volume, "Name")));
    let contents =
        host_content(volume).and_then(|there| Ok((there, pair.here.as_ref().map(host_content).transpose()?)));
    let (content, known) = match contents {
        Ok(contents) => contents,
        Err(error) => return item.refuse(error.to_string()),
    };
    let path = text(volume, "HostPath");
    let id = match (&pair.here, here.ready(node).as_slice()) {
        (Some(known), _) => text(known, "NodeID"),
        (None, [id]) => *id,
        (None, []) => return item.refuse(format!(
            "it lies in {path} on node {node:?}, which is not in this cluster: import again once its agent has joined"
        )),
        (None, _) => return item.refuse(format!("several ready nodes are named {node:?}: rename all but one")),
    };
    let mut body = content.clone();
    body["NodeID"] = id.into();
    body["HostPath"] = path.into();
    if let Some(known) = &pair.here {
        body["ID"] = known["ID"].clone();
        body["HostPath"] = known["HostPath"].clone();
    } else {
        item.notes.push(format!("its data stays in {path}"));
    }
    let request = Request::put("/v1/volume/host/register", Query::default(), json!({ "Volume": body }));
    item.compare(&content, known.as_ref(), request)
}

/// Extracts the fields of a host volume that users set.
fn host_content(volume: &Value) -> Result<Value, DecodeError> {
    let mut content = content::<DynamicVolume>(volume)?;
    if let Some(fields) = content.as_object_mut() {
        // Who has made it does not matter: it is there.
        for field in ["NodeID", "NodePool", "HostPath", "State", "CapacityBytes", "PluginID", "Parameters"] {
            fields.remove(field);
        }
    }
    Ok(content)
}
