//! A trial of the OpenAPI document: a public generator makes a client from it, which runs and stops a job.
//!
//! The document and the client stay in `target/openapi`.

use std::fs;
use std::process::Command;

use anyhow::{Result, bail};

use crate::bench::dev_cluster::Cluster;
use crate::bench::http;
use crate::python;
use crate::run::{release, root, stage, target_dir};

/// Generates the client and tries it on a dev cluster.
pub(crate) fn openapi(args: &[&str]) -> Result<()> {
    let binary = match args {
        [] => release()?,
        ["--binary", path] => std::path::absolute(path)?,
        _ => bail!("usage: nightly openapi [--binary PATH]"),
    };
    let (dir, testdata) = (target_dir().join("openapi"), root().join("testdata/openapi"));
    // The generator also installs the packages that its clients need.
    let venv = python::install("openapi", dir.join("venv"))?;

    let cluster = Cluster::start(&binary, &["-servers", "1", "-clients", "1"])?;
    let document = http::request(cluster.address, "GET", "/v1/openapi.json", "")?;
    fs::write(dir.join("openapi.json"), format!("{document:#}"))?;

    // A warning means that the generator has left out a route or a schema.
    let mut generate = Command::new(venv.join("bin/openapi-python-client"));
    generate.args(["generate", "--fail-on-warning", "--overwrite", "--meta", "none"]);
    generate.args(["--path", "openapi.json", "--output-path", "nomadctl_client"]).current_dir(&dir);
    stage("generation of a client", generate.arg("--config").arg(testdata.join("generator.yaml")))?;

    let mut script = Command::new(venv.join("bin/python"));
    script.arg(testdata.join("run_job.py")).arg(format!("http://{}", cluster.address));
    stage("a job through the generated client", script.env("PYTHONPATH", &dir))?;
    cluster.interrupt()
}
