//! The manual as a static site, built by mdBook.
//!
//! Limits: links are checked by `tidy`. `cli/docs/SUMMARY.md` is generated from the topics of `nomadctl help`.

mod chapters;

use std::fs;
use std::process::Command;

use anyhow::Result;

use crate::conda;
use crate::run::{root, stage, target_dir};

/// Builds the site into `target/site`.
pub(crate) fn site() -> Result<()> {
    let (book, site) = (target_dir().join("site-source"), target_dir().join("site"));
    if book.exists() {
        fs::remove_dir_all(&book)?;
    }

    for (path, content) in chapters::collect(&root())? {
        let path = book.join("src").join(path);
        fs::create_dir_all(path.parent().expect("the path is below the book"))?;
        fs::write(path, content)?;
    }
    for name in ["book.toml", "manual.css", "hcl.js"] {
        fs::copy(root().join("xtask/site").join(name), book.join(name))?;
    }

    let mdbook = conda::install("mdbook")?.join("bin/mdbook");
    stage("site", Command::new(mdbook).arg("build").arg(&book).arg("--dest-dir").arg(&site))?;
    println!("{}", site.join("index.html").display());
    Ok(())
}
