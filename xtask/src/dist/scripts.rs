//! Maintainer scripts of the Debian package, run when it is installed, upgraded and removed (deb-postinst(5), deb-prerm(5)).
//!
//! No agent is started by itself: with the settings of the package it would found a cluster of its own. None is restarted by
//! an upgrade either, since servers and clients go one after another; what is to be done is said.

/// Runs after the files are there.
pub(super) const INSTALLED: &str = r#"#!/bin/sh
set -e
if [ "$1" = configure ]; then
    running=
    if [ -d "$DPKG_ROOT/run/systemd/system" ]; then
        systemctl daemon-reload || true
        if systemctl --quiet is-active nomadctl.service; then running=yes; fi
    fi
    if [ -z "$2" ]; then
        config="$DPKG_ROOT/etc/nomadctl.d/nomadctl.hcl"
        if [ ! -e "$config" ] && [ ! -L "$config" ]; then
            install -m 600 "$DPKG_ROOT/usr/share/nomadctl/nomadctl.hcl" "$config"
        fi
        echo "nomadctl: edit /etc/nomadctl.d/nomadctl.hcl, then start the agent: systemctl enable --now nomadctl"
    elif [ -n "$running" ]; then
        echo "nomadctl: the agent still runs version $2. Tasks go on while it is restarted: systemctl restart nomadctl"
        echo "nomadctl: upgrade servers first, then clients, one at a time; the next when 'nomadctl operator autopilot health' says Healthy: true"
    fi
fi
"#;

/// Runs before the files go, or are replaced.
pub(super) const REMOVING: &str = r#"#!/bin/sh
set -e
if [ "$1" = remove ] && [ -d "$DPKG_ROOT/run/systemd/system" ]; then
    if systemctl --quiet is-active nomadctl.service; then
        echo "nomadctl: the agent is stopped, but its tasks go on until the host is restarted, unless the node was drained"
    fi
    systemctl --quiet disable --now nomadctl.service || true
fi
"#;

/// Runs after the files are gone.
pub(super) const REMOVED: &str = r#"#!/bin/sh
set -e
if [ "$1" = remove ] && [ -d "$DPKG_ROOT/run/systemd/system" ]; then
    systemctl daemon-reload || true
fi
if [ "$1" = purge ]; then
    rm -f "$DPKG_ROOT/etc/nomadctl.d/nomadctl.hcl"
fi
if [ "$1" = purge ] && [ -d "$DPKG_ROOT/var/lib/nomadctl" ]; then
    echo "nomadctl: /var/lib/nomadctl is kept: it may hold the state of a cluster"
fi
"#;
