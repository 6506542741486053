//! The line formats of statsd and of Datadog's extension, with the names and tags that Nomad sends.
//!
//! Unlike Nomad, this also replaces the format's own separators in labels, so that a job's name cannot corrupt a packet.

use super::{Sample, SampleKind};

/// Fits into one Ethernet frame. A longer line gets a packet of its own.
const MAX_PACKET: usize = 1_400;

/// A variant of the format.
#[derive(Clone, Debug)]
pub enum Dialect {
    /// The values of labels are appended to the name.
    Plain,
    /// Labels become tags.
    Datadog {
        /// Tags for every line.
        tags: Vec<String>,
    },
}

impl Dialect {
    /// Encodes samples as datagrams of whole lines.
    #[must_use]
    pub fn packets(&self, samples: &[Sample]) -> Vec<String> {
        let mut packets: Vec<String> = Vec::new();
        for line in samples.iter().filter(|sample| sample.value.is_finite()).map(|sample| self.line(sample)) {
            match packets.last_mut() {
                Some(packet) if packet.len() + line.len() <= MAX_PACKET => packet.push_str(&line),
                _ => packets.push(line),
            }
        }
        packets
    }

    fn line(&self, Sample { series, kind, value }: &Sample) -> String {
        let name = &series.name;
        let unit = match kind {
            SampleKind::Gauge => "g",
            SampleKind::Counter => "c",
            SampleKind::Timer => "ms",
        };

        // Their order is part of a plain name: Nomad puts the device after the node's labels, and the host last.
        let mut labels: Vec<_> = series.labels.iter().map(|(label, text)| (*label, sanitize(text))).collect();
        labels.sort_by_key(|(label, _)| (*label == "host", matches!(*label, "cpu" | "disk")));

        match self {
            Self::Plain => {
                let suffix: String = labels.iter().flat_map(|(_, text)| [".", text.as_str()]).collect();
                format!("{name}{suffix}:{value:.6}|{unit}\n")
            }
            Self::Datadog { tags } => {
                let labels = labels.iter().map(|(label, text)| format!("{label}:{text}"));
                let tags = tags.iter().cloned().chain(labels).collect::<Vec<_>>().join(",");
                let separator = if tags.is_empty() { "" } else { "|#" };
                let value =
                    if *kind == SampleKind::Timer { format!("{value:.6}") } else { value.to_string() };
                format!("{name}:{value}|{unit}{separator}{tags}\n")
            }
        }
    }
}

fn sanitize(label: &str) -> String {
    label.replace(|c: char| c.is_whitespace() || matches!(c, ':' | '|' | ','), "_")
}

#[cfg(test)]
mod tests {
    use expect_test::expect;

    use super::*;
    use crate::metrics::Series;

    #[test]
    fn labels_become_parts_of_the_name_or_tags() {
        let idle = Series::new("nomad.idle").with("cpu", "cpu0").with("host", "n1").with("datacenter", "dc1");
        let samples = [
            (idle, SampleKind::Gauge, 99.5),
            (Series::new("nomad.restart").with("job", "a:b|c,d e\n"), SampleKind::Counter, 1.0),
            (Series::new("nomad.register"), SampleKind::Timer, 0.25),
            (Series::new("nomad.undefined"), SampleKind::Gauge, f64::NAN),
        ]
        .map(|(series, kind, value)| Sample { series, kind, value });

        expect![[r"
            nomad.idle.dc1.cpu0.n1:99.500000|g
            nomad.restart.a_b_c_d_e_:1.000000|c
            nomad.register:0.250000|ms
        "]]
        .assert_eq(&Dialect::Plain.packets(&samples).concat());
        expect![[r"
            nomad.idle:99.5|g|#env:test,datacenter:dc1,cpu:cpu0,host:n1
            nomad.restart:1|c|#env:test,job:a_b_c_d_e_
            nomad.register:0.250000|ms|#env:test
        "]]
        .assert_eq(&Dialect::Datadog { tags: vec!["env:test".to_owned()] }.packets(&samples).concat());
    }

    #[test]
    fn packets_are_filled_with_whole_lines() {
        let sample = Sample { series: Series::new("nomad.a"), kind: SampleKind::Counter, value: 1.0 };
        let packets = Dialect::Datadog { tags: Vec::new() }.packets(&vec![sample; 200]);
        assert_eq!(packets, [116, 84].map(|lines| "nomad.a:1|c\n".repeat(lines)));
    }
}
