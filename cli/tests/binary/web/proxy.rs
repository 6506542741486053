//! The interface as operators set it up: behind nginx, and with the `ui` block of the configuration.

use std::path::Path;

use serde_json::Value;

use super::access::can_frame;
use super::browser::Browser;
use super::provider::Provider;
use super::site::{Site, TICKING};
use crate::cluster::{SETTLE, free_port};
use crate::process::{Running, eventually};

/// The location of the manual. The page of servers seems to come from another build, and so does the first
/// document below `/upgrading/`.
const NGINX: &str = r#"
daemon off; master_process off; pid nginx.pid; events {}
http {
  access_log off;
  client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t; uwsgi_temp_path t; scgi_temp_path t;
  # Only a reload sends Cache-Control.
  map $http_cache_control $script_source {
    "" 'src="files/nomadctl-0123456789abcdef.js" data-replaced="';
    default 'src="files/';
  }
  server {
    listen LISTEN;
    location /ops/nomad/ {
      proxy_pass AGENT/;
      proxy_http_version 1.1;
      proxy_set_header Host $http_host;
      proxy_set_header Upgrade $http_upgrade;
      proxy_set_header Connection $http_connection;
    }
    location /ops/nomad/v1/ui/servers {
      proxy_pass AGENT/v1/ui/servers;
      proxy_set_header Accept-Encoding "";
      sub_filter_types application/json;
      sub_filter '"build":"' '"build":"other';
    }
    location /upgrading/ { proxy_pass AGENT/; }
    location = /upgrading/ui/jobs {
      proxy_pass AGENT/ui/jobs;
      proxy_set_header Accept-Encoding "";
      sub_filter 'src="files/' $script_source;
    }
    location /defaults/ { proxy_pass AGENT/; }
    location / { proxy_pass AGENT; }
  }
}"#;

pub(super) fn below_a_prefix() {
    let (site, listen) = (Site::small(), format!("127.0.0.1:{}", free_port()));
    let dir = &site.cluster.dir;
    dir.write("nginx.conf", &NGINX.replace("LISTEN", &listen).replace("AGENT", site.address()));
    let args = ["-p", dir.path().to_str().unwrap(), "-c", "nginx.conf", "-e", "stderr"];
    let _nginx = Running::start_program(Path::new("nginx"), dir.path(), &args);
    eventually(SETTLE, || std::net::TcpStream::connect(&listen).ok());
    let browser = Browser::start(&format!("http://{listen}"));
    for (earlier, prefix) in ["", "/defaults", "/ops/nomad"].into_iter().enumerate() {
        browser.visit(&format!("http://{listen}{prefix}/ui/jobs"));
        browser.until("$('#live').textContent === 'live'");
        let id = format!("web{prefix}");
        site.deploy(&id, TICKING, "", "");
        // The row moves when its release ends, and a click at that moment would open another job.
        browser.see(&format!("{} running", earlier + 1));
        browser.click(&id);
        browser.until(&format!("$('h1').textContent === '{id}'"));
        assert_eq!(browser.reload(), id);
        browser.eval("$('#rows a.aside').click()");
        let ticks = browser.until("$('.log').textContent.match(/tick/g).length");
        browser.until(&format!("$('.log').textContent.includes('tick ' + ({ticks} + 1))"));
        browser.click("Terminal");
        // By default nginx passes no WebSocket on, and the session runs over plain requests.
        super::tasks::connect(&browser);
        browser.insert("exit 7\n");
        browser.see("Exited with code 7.");
        // Otherwise the page goes on asking, and its requests would count for the next prefix.
        browser.visit("about:blank");
        let urls = browser.assert_clean(&[]);
        let below = format!("{listen}{prefix}/");
        assert!(urls.iter().all(|url| url.split_once("://").unwrap().1.starts_with(&below)), "{urls:#?}");
        assert_eq!(urls.iter().any(|url| url.contains("&session=")), prefix != "/ops/nomad", "{urls:#?}");
    }

    browser.visit(&format!("http://{listen}/ops/nomad/ui/jobs"));
    browser.click("Servers");
    browser.until(
        "performance.getEntriesByType('navigation')[0].name.endsWith('/servers') && $('#live').textContent",
    );
    // Going back and forth between the builds does not reload again.
    for (section, shown) in
        [("Overview", "Recent activity"), ("Servers", "server-0"), ("Jobs", "web/defaults")]
    {
        browser.click(section);
        browser.see(shown);
    }
    let urls = browser.assert_clean(&[]);
    assert_eq!(urls.iter().filter(|url| url.ends_with("/nomad/ui/servers")).count(), 1);
    assert!(!urls.iter().any(|url| url.contains("/v1/ui/servers") && url.contains("follow=")), "{urls:#?}");

    // A document whose modules the agent does not have is loaded again.
    browser.visit(&format!("http://{listen}/upgrading/ui/jobs"));
    browser.see("web/defaults");
    let missing_module = "nomadctl-0123456789abcdef/main.js";
    let urls = browser.assert_clean(&[missing_module]);
    assert!(urls.iter().any(|url| url.ends_with(missing_module)), "{urls:#?}");
}

pub(super) fn settings() {
    let portal = Provider::start();
    let site = Site::agent(&format!(
        r#"ui {{
          label {{ text = "Production" background_color = "red" text_color = "white" }}
          vault {{ ui_url = "{0}/vault" }}
          content_security_policy {{ frame_ancestors = ["{0}"] }}
        }}"#,
        portal.url
    ));
    let browser = Browser::start(site.address());
    browser.open("");
    browser.see("Vault ↗");
    assert_eq!(
        browser.eval("$('.label').textContent + getComputedStyle($('.label')).backgroundColor"),
        "Productionrgb(255, 0, 0)"
    );
    browser.visit(&portal.url);
    assert!(can_frame(&browser, &site));
    browser.assert_clean(&[&portal.url]);

    let wrong =
        site.cluster.dir.write("wrong.hcl", "ui {\n content_security_policy { img_src = [\"a; b\"] }\n}");
    let refused = site.cluster.nomadctl(&["config", "validate", wrong.to_str().unwrap()]);
    assert!(
        refused.stderr.contains("wrong.hcl:2: \"ui.content_security_policy.img_src\" must be"),
        "{refused:?}"
    );
    let off = Site::agent("ui { enabled = false }");
    assert!(off.api("GET", "/ui/", &Value::Null).unwrap_err().contains("switched off"));
}
