//! Every writer, against OCI registries that respond late or do not do what they have accepted.

use provender_test_support::fixtures::air_gap::transfer;
use provender_test_support::fixtures::basic::{CONFIG, Fixture, net_with_versions, run_line};
use provender_test_support::fixtures::names::{HOST, LINUX, NET};
use provender_test_support::fixtures::publish::write_dist;
use provender_test_support::oci::{OciAuth, TestOciRegistry};
use provender_test_support::oci_lag::OciLag;
use provender_test_support::signing::Signer;
use provender_test_support::{Outcome, exit_code, terraform};

const VERSIONS: [&str; 3] = ["1.0.0", "1.1.0", "1.2.0"];

#[derive(Debug, Clone, Copy)]
enum Writer {
    Mirror,
    Publish,
    Copy,
    Import,
}

struct LagFixture {
    base: Fixture,
    oci: TestOciRegistry,
    url: String,
}

impl LagFixture {
    fn new(lag: OciLag) -> Self {
        let oci = TestOciRegistry::start(OciAuth::None);
        oci.set_lag(lag);
        Self {
            base: Fixture::with_providers([net_with_versions(VERSIONS)]),
            url: oci.url("m"),
            oci,
        }
    }

    fn add(&self, writer: Writer, version: &str) {
        self.write(writer, &format!("{NET}@{version} --platform {LINUX}"), Some(version))
            .expect_code(0);
    }

    /// Denies 1.2.0 by a pattern, so that the writer has to find its catalog.
    fn deny(&self, writer: Writer) -> Outcome {
        self.base.cx.write("provender.hcl", format!("deny \"{HOST}/acme/*@1.2.0\" {{}}\n"));
        self.write(writer, CONFIG, None)
    }

    fn write(&self, writer: Writer, arguments: &str, version: Option<&str>) -> Outcome {
        let Self { base, url, .. } = self;
        let mirror_to = |to: &str| run_line(base, &format!("mirror {arguments} --to {to}"));

        match (writer, version) {
            (Writer::Mirror, _) | (Writer::Publish, None) => mirror_to(url),
            (Writer::Publish, Some(version)) => {
                write_dist(&base.cx, version, 10, Signer::publisher());
                run_line(base, &format!("publish {NET}@{version} --key key.asc --mirror {url}"))
            }
            (Writer::Copy, _) => {
                mirror_to("near").expect_code(0);
                run_line(base, &format!("mirror copy --from near --to {url}"))
            }
            (Writer::Import, _) => {
                mirror_to("near").expect_code(0);
                transfer(base, "near", url)
            }
        }
    }

    fn versions(&self) -> Vec<String> {
        let tags = self.oci.tags(&format!("m/{NET}")).into_iter();
        tags.filter(|tag| tag.starts_with('1')).collect()
    }

    /// The lock file that the real `tofu` writes for `constraint`; `None` without that program.
    fn tofu_init(&mut self, constraint: &str) -> Option<String> {
        let tofu = terraform::tofu()?;
        let template =
            format!("{}/m/${{hostname}}/${{namespace}}/${{type}}", self.oci.server.host());
        self.base.methods(&format!("oci_mirror {{\nrepository_template = \"{template}\"\n}}"));
        self.base.root([("acme/net", constraint)]);

        self.base.cx.run_program(&tofu.program, ["init", "-no-color"]).expect_code(0);
        self.base.lock_file()
    }
}

/// Each run follows the last one at once, while the registry is still behind.
fn check_writers(lag: OciLag) {
    for writer in [Writer::Mirror, Writer::Publish, Writer::Copy, Writer::Import] {
        let mut fixture = LagFixture::new(lag);
        for version in VERSIONS {
            fixture.add(writer, version);
        }
        fixture.deny(writer).expect_code(0);
        run_line(&fixture.base, &format!("mirror verify {}", fixture.url)).expect_code(0);

        fixture.oci.catch_up();
        assert_eq!(fixture.versions(), VERSIONS[..2], "{writer:?}");

        // The mirror has only this platform.
        if cfg!(all(target_os = "linux", target_arch = "x86_64"))
            && let Some(lock) = fixture.tofu_init(">= 1.0")
        {
            assert!(lock.contains("\"1.1.0\""), "{writer:?}: {lock}");
        }
    }
}

#[test]
fn tofu_gets_the_allowed_versions_if_the_list_of_tags_is_cached() {
    check_writers(OciLag::CachedList);
}

#[test]
fn tofu_gets_the_allowed_versions_if_pushes_and_deletions_show_late() {
    check_writers(OciLag::LateTags);
}

#[test]
fn tofu_gets_the_allowed_versions_if_a_deleted_digest_keeps_its_tags() {
    check_writers(OciLag::KeepsTagsOfDigests);
}

#[test]
fn denial_fails_if_every_deletion_is_ignored() {
    let fixture = LagFixture::new(OciLag::KeepsAllTags);
    fixture.add(Writer::Mirror, "1.1.0");
    fixture.add(Writer::Mirror, "1.2.0");

    fixture.deny(Writer::Mirror).expect_failure(exit_code::REMOTE, "but keeps the tag");

    let manifest = fixture.oci.manifest(&format!("m/{NET}"), "1.2.0");
    assert_eq!(manifest["manifests"], serde_json::json!([]));
}

#[test]
fn package_that_is_really_gone_is_missing_despite_a_cached_list() {
    let fixture = LagFixture::new(OciLag::CachedList);
    fixture.add(Writer::Mirror, "1.0.0");
    let repository = format!("m/{NET}");
    let package = fixture.oci.tags(&repository).into_iter().find(|tag| tag.starts_with("file_"));

    fixture.oci.retag(&repository, &package.unwrap(), None);

    let outcome = run_line(&fixture.base, &format!("mirror verify {}", fixture.url));
    assert!(outcome.code != 0 && outcome.to_string().contains("missing"), "{outcome}");
}
