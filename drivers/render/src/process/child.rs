//! The child's side: it reads one request, confines itself and replies.

use std::io;

use os::HelperLimits;
use os::helper::confine;

use super::protocol::{Request, receive, send};
use crate::format;
use crate::limits::{MAX_CPU_SECONDS, MAX_MEMORY, MAX_STACK, Usage};
use crate::template::render;

/// The first argument with which the program must call [`main`].
pub const SUBCOMMAND: &str = "template-renderer";

const LIMITS: HelperLimits =
    HelperLimits { memory: MAX_MEMORY, stack: MAX_STACK, cpu_seconds: MAX_CPU_SECONDS };

/// Serves the request on standard input, and returns the exit code.
///
/// Call it on the main thread, with the system's allocator: the kernel cannot limit the use of memory that an allocator
/// has reserved in advance.
#[must_use]
pub fn main() -> i32 {
    serve().map_or(1, |()| 0)
}

fn serve() -> io::Result<()> {
    let parent = os::helper::parent()?;
    match receive(&parent)? {
        Request::Render { templates, inputs } => {
            confine(LIMITS)?;

            let mut usage = Usage::default();
            templates.iter().try_for_each(|template| {
                let reply = render(template, &inputs).and_then(|rendered| {
                    usage.add(&rendered)?;
                    Ok(rendered)
                });
                send(&parent, &reply)
            })
        }
        Request::Format { template, document, env } => {
            // The response of a large cluster does not count against the template.
            let document = gotmpl::to_value(&*document).map_err(io::Error::other)?;
            confine(LIMITS)?;

            send(&parent, &format::execute(&template, &document, env))
        }
    }
}
