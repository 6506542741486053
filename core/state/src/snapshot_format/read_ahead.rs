//! Read-ahead of frames: other threads decode the next ones while the caller applies earlier ones, in order.
//!
//! Limits: [`AHEAD`] frames are on their way; only rows that there can be very many of are decoded ahead.

use std::io::Read;
use std::sync::mpsc::sync_channel;

use model::{Deployment, Eval, Node, PassMetrics};

use super::ReadError;
use super::alloc_decoder::AllocDecoder;
use super::alloc_row::{JobRecordRow, JobRow, SubmissionRow, SummaryRow};
use super::frame::{Frame, Kind};

/// Frames that were read and not taken yet.
const AHEAD: usize = 8;
/// Threads that decode, each every so many frames. Decoding a job takes several times as long as storing it.
const DECODERS: usize = 2;

/// Hands every frame over, the last one included.
pub(super) fn each_frame(
    input: &mut dyn Read,
    mut take: impl FnMut(Frame) -> Result<(), ReadError>,
) -> Result<(), ReadError> {
    std::thread::scope(|scope| {
        // The threads end with their channels, also when something is wrong.
        let mut decoders = Vec::new();
        for _ in 0..DECODERS {
            let (raw, waiting) = sync_channel::<Frame>(AHEAD);
            let (done, decoded) = sync_channel::<Result<Frame, ReadError>>(AHEAD);
            scope.spawn(move || {
                // Each has its own: the copies that sharing frees are then freed by the thread that made them.
                let mut allocs = AllocDecoder::default();
                for frame in waiting {
                    if done.send(decode(frame, &mut allocs)).is_err() {
                        return;
                    }
                }
            });
            decoders.push((raw, decoded));
        }
        let (mut read, mut taken) = (0_usize, 0_usize);
        loop {
            let frame = Frame::read(input)?;
            let is_last = frame.kind == Kind::End;
            let (raw, _) = &decoders[read % DECODERS];
            raw.send(frame).expect("a thread decodes as long as there are frames");
            read += 1;
            while read - taken > if is_last { 0 } else { AHEAD } {
                let (_, decoded) = &decoders[taken % DECODERS];
                take(decoded.recv().expect("every frame comes back")?)?;
                taken += 1;
            }
            if is_last {
                return Ok(());
            }
        }
    })
}

fn decode(frame: Frame, allocs: &mut AllocDecoder) -> Result<Frame, ReadError> {
    match frame.kind {
        Kind::Nodes => frame.decoded::<Node>(),
        Kind::JobVersions => frame.decoded::<JobRow>(),
        Kind::Submissions => frame.decoded::<SubmissionRow>(),
        Kind::Summaries => frame.decoded::<SummaryRow>(),
        Kind::JobRecords => frame.decoded::<JobRecordRow>(),
        Kind::Evals => frame.decoded::<Eval>(),
        Kind::Deployments => frame.decoded::<Deployment>(),
        Kind::Passes => frame.decoded::<PassMetrics>(),
        Kind::Allocs => frame.decoded_by(|rest| allocs.next_row(rest)),
        Kind::Root
        | Kind::Namespaces
        | Kind::NodePools
        | Kind::Services
        | Kind::Acl
        | Kind::Variables
        | Kind::RootKeys
        | Kind::Volumes
        | Kind::VolumeClaims
        | Kind::Pieces
        | Kind::End => Ok(frame),
    }
}
