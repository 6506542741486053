//! The firewall rule for the connections that a fetcher opens.
//!
//! `nft` names a cgroup by its path, and refuses a whole file if that path is missing. A ruleset that an operator has saved would then
//! leave the host without a firewall at boot. So the rule compares a hash of the cgroup's id, which is only a number.

use super::{rules, tools};
use crate::shared::networks::Fetcher;

/// With this modulus the kernel drops the lowest bit of the hash.
const MODULUS: u32 = 1 << 31;
const SEED: u32 = 1;

/// Returns the rule. A proxy's answers to tasks do not match it.
pub(super) fn text(fetcher: Fetcher) -> String {
    let socket = match fetcher {
        Fetcher::Cgroup { level, id } => {
            format!("jhash socket cgroupv2 level {level} mod {MODULUS} seed {SEED} == {}", jhash(id) >> 1)
        }
        Fetcher::User(user) => format!("meta skuid {user}"),
    };
    format!("ct direction original {socket} jump downloads")
}

/// Whether the kernel and `nft` take the rule. Linux matches cgroups from 5.13 on. Blocks for milliseconds.
pub(super) fn is_supported(fetcher: Fetcher) -> bool {
    let rule = text(fetcher);
    let table = format!(
        "table ip nomad_trial {{
  chain downloads {{ }}
  chain from_host {{ type filter hook output priority 0; {rule}; }}
}}
"
    );
    rules::program().is_some_and(|program| tools::run(&program, &["--check", "-f", "-"], &table).is_ok())
}

/// Returns Jenkins's hash `lookup3` of the eight bytes of an id, as the kernel computes it.
fn jhash(id: u64) -> u32 {
    let start = 0xdead_beef_u32.wrapping_add(8 + SEED);
    let mut words = [start; 3];
    for (word, bytes) in words.iter_mut().zip(id.to_ne_bytes().as_chunks().0) {
        *word = word.wrapping_add(u32::from_le_bytes(*bytes));
    }

    for (step, rotation) in [14, 11, 25, 16, 4, 14, 24].into_iter().enumerate() {
        let (source, target) = (words[(step + 1) % 3], &mut words[(step + 2) % 3]);
        *target = (*target ^ source).wrapping_sub(source.rotate_left(rotation));
    }
    words[2]
}
