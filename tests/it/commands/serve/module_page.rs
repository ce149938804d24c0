//! The documentation on the page of a module.

use provender_test_support::archive::{ArchiveEntry, archive_file};
use provender_test_support::fixtures::basic::Fixture;
use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::served_mirror::{
    add_module_to_registry, assert_has, get_html, mirror_module_files,
};
use provender_test_support::oci::{OciAuth, TestOciRegistry};
use provender_test_support::serve::{MirrorServer, TOKEN};
use provender_test_support::{TestBucket, tree};

const PAGE: &str = "-/modules/registry.example.test/acme/vpc/aws";

const CONFIGURATION: &str = r#"
terraform {
  required_providers {
    net = { source = "registry.example.test/acme/net", version = "~> 1.0" }
  }
}
variable "zones" {
  description = "Where the `vpc` is"
  type        = list(string)
}
variable "password" {
  default   = "not-for-the-page"
  sensitive = true
}
output "id" {
  description = "The id of the network"
  value       = 1
}
"#;

const HOSTILE_README: &str = r#"# Title <img src=x onerror=alert(1)>

</article><script>alert(1)</script><iframe src="https://evil.test"></iframe>

[click](javascript:alert(1)) ![pixel](https://evil.test/pixel.png)

```"><script>
<script>in code</script>
```
"#;

fn documented(version: &str) -> Vec<ArchiveEntry> {
    vec![
        archive_file("README.md", "outside of the module"),
        archive_file("sub/readme.md", &format!("Release **{version}**")),
        archive_file("sub/main.tf", CONFIGURATION),
        archive_file("sub/modules/dns/main.tf.json", r#"{"variable": {"ttl": {"default": 300}}}"#),
    ]
}

#[test]
fn module_page_shows_the_package_from_every_backend() {
    let registry = TestOciRegistry::start(OciAuth::None);
    let mut in_bucket = Fixture::standard();
    let bucket = TestBucket::start(&mut in_bucket.cx);

    for (mut fixture, location) in [
        (Fixture::standard(), "mirror".to_owned()),
        (Fixture::standard(), registry.url("tf")),
        (in_bucket, bucket.url("tf")),
    ] {
        mirror_module_files(&mut fixture, &location, &["1.0.0"], &documented);
        let server = MirrorServer::start(&fixture.cx, &location);

        let expected = [
            "Release <strong>1.0.0</strong>",
            "Where the <code>vpc</code> is",
            "list(string)",
            ">required<",
            "The id of the network",
            "/acme/net<",
            "~&gt; 1.0",
            "?version=1.0.0&amp;submodule=modules%2Fdns",
        ];
        let hidden = ["outside of the module", "not-for-the-page", "input_ttl", "incomplete"];
        assert_has(&get_html(&server, PAGE).text(), &expected, &hidden);
    }
}

#[test]
fn versions_and_submodules_have_their_own_pages() {
    let mut fixture = Fixture::standard();
    mirror_module_files(&mut fixture, "mirror", &["1.0.0", "2.0.0"], &documented);
    let server = MirrorServer::start(&fixture.cx, "mirror");
    let page = |query: &str| get_html(&server, &format!("{PAGE}?{query}"));

    assert_has(&page("").text(), &["Release <strong>2.0.0"], &[]);
    assert_has(&page("version=1.0.0").text(), &["Release <strong>1.0.0"], &[]);

    let expected = ["acme/vpc/aws//modules/dns", "<code>300</code>", "has no README"];
    assert_has(&page("submodule=modules/dns").text(), &expected, &["input_zones"]);

    for query in ["submodule=..", "submodule=modules", "submodule=modules/other"] {
        assert_eq!(page(query).status(), 404, "{query}");
    }
}

#[test]
fn hostile_module_stays_text() {
    let variable =
        r#"{"variable": {"\"><script>": {"description": "<script>", "default": "<script>"}}}"#;
    let mut fixture = Fixture::standard();
    mirror_module_files(&mut fixture, "mirror", &["1.0.0"], &|_| {
        vec![
            archive_file("sub/README.md", HOSTILE_README),
            archive_file("sub/main.tf.json", variable),
        ]
    });
    let server = MirrorServer::start(&fixture.cx, "mirror");

    assert_has(
        &get_html(&server, PAGE).text(),
        &["<p>click ", ">pixel</a>", "&lt;script&gt;in code", "input_&quot;&gt;&lt;script&gt;"],
        &["<script>", "<iframe", "onerror", "javascript:", "src=\"https:"],
    );
}

#[test]
fn documentation_needs_a_token_and_an_allowed_version() {
    let mut fixture = Fixture::standard();
    mirror_module_files(&mut fixture, "mirror", &["1.0.0", "2.0.0"], &documented);
    let rule = format!("deny \"{HOST}/acme/vpc/aws@1.0.0\" {{ reason = \"leaks\" }}\n");
    fixture.cx.write("provender.hcl", rule);

    let server = MirrorServer::start_with_token(&fixture.cx, &["mirror"]);
    let login = format!("Authorization: Bearer {TOKEN}");
    let page = |query: &str| server.send(&format!("GET /{PAGE}?{query}"), &[&login]);

    assert_has(&page("").text(), &["input_zones"], &[]);
    assert_has(&page("version=1.0.0").text(), &["is denied: leaks"], &["input_zones", "README"]);
    assert_has(
        &page("version=1.0.0&submodule=modules/dns").text(),
        &["is denied: leaks"],
        &["ttl"],
    );
    assert_eq!(get_html(&server, PAGE).status(), 401);
}

#[test]
fn module_page_says_what_it_cannot_read() {
    let mut fixture = Fixture::standard();
    let versions = ["1.0.0", "2.0.0"];
    add_module_to_registry(&mut fixture, &versions, &|version| {
        vec![
            archive_file("sub/README.md", &version.repeat(220_000)),
            archive_file("sub/main.tf", "variable \"zones\" {}"),
            archive_file("sub/modules/dns/broken.tf", "variable {"),
        ]
    });

    // `mirror` stores the package, whatever it then says about the broken submodule.
    for version in versions {
        fixture.run(["mirror", &format!("{HOST}/acme/vpc/aws@{version}"), "--to", "mirror"]);
    }

    let stored = tree::names(&fixture.cx.work_dir().join("mirror"));
    let package = stored.iter().find(|path| path.contains("/1.0.0/subdir-"));
    fixture.cx.write(&format!("mirror/{}", package.unwrap()), "damaged");

    let server = MirrorServer::start(&fixture.cx, "mirror");
    let page = |query: &str| get_html(&server, &format!("{PAGE}?{query}")).text();

    assert_has(&page("version=1.0.0"), &["cannot read this package", ">2.0.0<"], &[".zip"]);
    assert_has(&page(""), &["README is too large", "input_zones"], &[]);
    assert_has(&page("submodule=modules/dns"), &["may be incomplete", "broken.tf:1"], &[]);
}
