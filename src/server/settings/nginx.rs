//! The nginx configuration that serves a mirror's directory as static files.

use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};

use provender_mirror::layout::{CATALOGS_DIR, MODULE_ARCHIVE, UNLISTED_DIR};

use crate::settings::{BaseUrl, ClientSettings};

/// The characters that are special inside a quoted nginx string.
const SPECIAL: &AsciiSet = &CONTROLS.add(b'"').add(b'\\').add(b'$');

/// Matches the directory of any catalog's packages.
const PACKAGE_DIR: &str = "(modules(/[^/]+){4}|(git|archives)/[^/]+|[^/]+(/[^/]+){2})";

impl ClientSettings {
    /// A `server` block that serves the directory `root` at `url`.
    pub(crate) fn nginx(&self, url: &BaseUrl, root: &str) -> String {
        let host = url.as_url().host_str().unwrap_or_default();
        let base = url.as_url().path();
        let listen = listen(url);
        let subdirs = self.subdir_rules(base);
        let root = root.trim_end_matches('/').replace('\\', r"\\").replace('"', "\\\"");
        let pattern = regex::escape(base);

        format!(
            r#"server {{
    server_name {host};
{listen}
    location "{base}" {{
        alias "{root}/";
        types {{ application/zip zip; application/octet-stream bin bundle sig; }}
        default_type application/json;

        # The names of your root modules, denied packages, and temporary files.
        location ~ "^{pattern}({CATALOGS_DIR}/|{PACKAGE_DIR}/{UNLISTED_DIR}/)|/[.]" {{
            return 404;
        }}

        # Terraform reads the location of a module only from this header.
        location ~ "^{pattern}modules/.+/download$" {{
            add_header X-Terraform-Get ./{MODULE_ARCHIVE};
        }}
{subdirs}    }}
}}
"#
        )
    }

    fn subdir_rules(&self, base: &str) -> String {
        let rule = |(path, location): (_, &String)| {
            let location = utf8_percent_encode(location, SPECIAL);
            format!(
                r#"        location = "{base}{path}" {{
            add_header X-Terraform-Get "{location}";
        }}
"#
            )
        };
        self.locations.iter().map(rule).collect()
    }
}

fn listen(url: &BaseUrl) -> String {
    let port = url.as_url().port_or_known_default().unwrap_or_default();
    if !url.is_https() {
        return format!("    listen {port};\n");
    }

    format!(
        "    listen {port} ssl;
    ssl_certificate     /etc/nginx/mirror.pem;
    ssl_certificate_key /etc/nginx/mirror.key;
"
    )
}
