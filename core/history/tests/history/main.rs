//! Records as they follow from entries of the log, and what readers get of them.

mod cluster;
mod records;
