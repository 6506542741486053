//! The reasons for which a client does not start in its configured directories.

use std::path::PathBuf;

use executor::link::OriginalInUse;
use model::AllocId;

/// A change of directories that would lose data.
#[derive(Debug, thiserror::Error)]
pub enum MoveError {
    /// A task would lose its latest writes at its next start.
    #[error(
        "allocation {alloc} still runs in the directory that it had at {}, and alloc_dir no longer leads there; \
         undo the change, and end the node's tasks before you move its directories (see 'nomadctl help troubleshooting')",
        .old.display()
    )]
    InUse {
        /// The allocation.
        alloc: AllocId,
        /// Its recorded directory.
        old: PathBuf,
    },
    /// The same, with another directory or none under its path.
    #[error(
        "allocation {alloc} still runs, but {} is not the directory that it started in; put the original back or undo the change of alloc_dir, \
         and end the node's tasks before you move its directories (see 'nomadctl help troubleshooting')",
        .dir.display()
    )]
    Replaced {
        /// The allocation.
        alloc: AllocId,
        /// The path of its directory.
        dir: PathBuf,
    },
    /// Tasks would be out of reach.
    #[error("{0} (see 'nomadctl help troubleshooting')")]
    StateCopied(OriginalInUse),
    /// Tasks may have gone on since a copy was made.
    #[error(
        "{} is not the directory in which tasks last ran, and may lack their results and last writes; \
         put that one back, or check that alloc_dir is mounted and complete, and accept all directories as they are with 'touch {}' \
         (see 'nomadctl help troubleshooting')",
        .copy.display(), .consent.display()
    )]
    Outdated {
        /// The copied directory.
        copy: PathBuf,
        /// The file by which an operator accepts it.
        consent: PathBuf,
    },
    /// A task has ended in the original while no agent ran.
    #[error(
        "a task ran on in {} after the agent had stopped, and {} is a copy; undo the change, or rename the original if the copy is current",
        .old.display(), .new.display()
    )]
    EndedInOriginal {
        /// The allocation's recorded directory.
        old: PathBuf,
        /// The copy.
        new: PathBuf,
    },
    /// A replacement would start empty.
    #[error(
        "the sticky disk in {} is missing from alloc_dir; undo the change, move it to {}, or delete it",
        .old.display(), .new.display()
    )]
    LeftBehind {
        /// The allocation's recorded directory.
        old: PathBuf,
        /// Its directory according to the configuration.
        new: PathBuf,
    },
    /// The same, for a disk that is nowhere to be found, as on a file system that is not mounted.
    #[error(
        "the sticky disk of allocation {alloc} is missing from alloc_dir, which has been changed or emptied since it ran; \
         mount its file system, undo the change, move the disk to {}, or do without it with 'touch {}'",
        .new.display(), .consent.display()
    )]
    DiskMissing {
        /// The allocation.
        alloc: AllocId,
        /// Its directory according to the configuration.
        new: PathBuf,
        /// The file by which an operator accepts that.
        consent: PathBuf,
    },
    /// A replacement would start on a copy that may be outdated.
    #[error(
        "a sticky disk is both in {} and in {}; undo the change, or rename the original if the copy is current",
        .old.display(), .new.display()
    )]
    DiskCopied {
        /// The allocation's recorded directory.
        old: PathBuf,
        /// The copy.
        new: PathBuf,
    },
    /// Tasks would write to the original of a host volume, and get the outdated copy once that is deleted.
    #[error(
        "a host volume is both at {} and at {}; undo the change, or rename the one that is not to be used \
         while no task uses it (see 'nomadctl help troubleshooting')",
        .old.display(), .new.display()
    )]
    VolumeCopied {
        /// The volume's recorded directory.
        old: PathBuf,
        /// The copy.
        new: PathBuf,
    },
    /// Tasks would write to the renamed original of a host volume until their next start, and then get the outdated copy.
    #[error(
        "a task still uses the host volume that was at {}, of which {} is only a copy; \
         undo the change, and end the node's tasks before you move its directories (see 'nomadctl help troubleshooting')",
        .old.display(), .new.display()
    )]
    VolumeInUse {
        /// The volume's recorded directory.
        old: PathBuf,
        /// The copy.
        new: PathBuf,
    },
}
