//! The layers of an image that is being pulled, according to the daemon's reports.

use std::collections::BTreeMap;

use driver::ImagePull;
use serde_json::Value;

/// Far more than a daemon can mount.
const MAX_LAYERS: usize = 1024;

/// Layers by their ids.
#[derive(Default)]
pub(crate) struct Layers(BTreeMap<String, Layer>);

#[derive(Clone, Copy, Default)]
struct Layer {
    received: u64,
    size: Option<u64>,
    is_finished: bool,
}

impl Layers {
    pub(crate) fn update(&mut self, report: &Value) {
        let (Some(id), Some(status)) = (report["id"].as_str(), report["status"].as_str()) else { return };
        let known = self.0.get(id).copied().unwrap_or_default();
        let size = known.size.unwrap_or(known.received);
        let downloaded = Layer { received: size, size: Some(size), ..known };

        let layer = match status {
            "Pulling fs layer" | "Waiting" => known,
            "Downloading" => {
                let bytes = |key: &str| report["progressDetail"][key].as_u64();
                Layer { received: bytes("current").unwrap_or(0), size: bytes("total"), ..known }
            }
            "Download complete" => downloaded,
            "Pull complete" | "Already exists" => Layer { is_finished: true, ..downloaded },
            _ => return,
        };
        if self.0.len() < MAX_LAYERS {
            self.0.insert(id.to_owned(), layer);
        }
    }

    pub(crate) fn progress(&self, image: &str) -> ImagePull {
        let layers = || self.0.values();
        ImagePull {
            image: image.to_owned(),
            layers: self.0.len(),
            finished_layers: layers().filter(|layer| layer.is_finished).count(),
            received_bytes: layers().map(|layer| layer.received).fold(0, u64::saturating_add),
            total_bytes: layers().try_fold(0_u64, |total, layer| total.checked_add(layer.size?)),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_total_is_known_once_every_layer_has_a_size() {
        let mut layers = Layers::default();
        let mut report = |id: &str, status: &str| {
            layers.update(
                &json!({ "id": id, "status": status, "progressDetail": { "current": 3, "total": 10 } }),
            );
            let pull = layers.progress("app:1");
            (pull.finished_layers, pull.layers, pull.received_bytes, pull.total_bytes)
        };

        report("1", "Pulling from library/app");
        report("a", "Already exists");
        assert_eq!(report("b", "Waiting"), (1, 2, 0, None));
        assert_eq!(report("b", "Downloading"), (1, 2, 3, Some(10)));
        report("b", "Download complete");
        assert_eq!(report("b", "Extracting"), (1, 2, 10, Some(10)));
        assert_eq!(report("b", "Pull complete"), (2, 2, 10, Some(10)));
    }
}
