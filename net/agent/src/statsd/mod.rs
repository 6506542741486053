//! Pushing metrics to statsd and Datadog.
//!
//! Delivery is best effort: while a collector is down or slow its metrics are dropped, and nothing else waits for it.

mod push;
mod sink;

pub(crate) use push::run;
