//! `provender` and `terraform` install the same files from unusual but valid packages.

use std::fs;
use std::io::{Cursor, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use provender_test_support::fixtures::names::HOST;
use provender_test_support::fixtures::real_tool::{
    RealToolFixture, current_platform, portable_provider,
};
use provender_test_support::{TestRegistry, TestServer, tree};
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

/// An archive with entries for directories, an empty directory, a link, hidden and oddly named files.
fn odd_archive() -> Vec<u8> {
    let mut writer = ZipWriter::new(Cursor::new(Vec::new()));
    let mode = |mode| SimpleFileOptions::default().unix_permissions(mode);
    let wrote = "a vector takes any bytes";

    for directory in ["docs/", "docs/empty/"] {
        writer.add_directory(directory, mode(0o755)).expect(wrote);
    }

    let files = [
        ("terraform-provider-odd_v1.0.0", 0o755),
        ("docs/read me.md", 0o644),
        (".hidden", 0o600),
        ("private", 0o400),
        ("shared", 0o666),
        ("naïve \u{1f600}.txt", 0o640),
        ("a/deep/tree/without/entries.txt", 0o644),
        ("helper.sh", 0o775),
        ("docs\\windows.md", 0o644),
        ("tab\tname", 0o644),
    ];
    for (name, bits) in files {
        writer.start_file(name, mode(bits)).expect(wrote);
        writer.write_all(name.as_bytes()).expect(wrote);
    }

    writer.add_symlink("link", "helper.sh", mode(0o777)).expect(wrote);
    writer.finish().expect(wrote).into_inner()
}

/// Which files can be executed. Other bits of their modes differ: ours are 0755 and 0644.
fn executables(root: &Path) -> Vec<String> {
    let is_executable = |name: &String| {
        let metadata = fs::symlink_metadata(root.join(name)).expect("it was just listed");
        metadata.is_file() && metadata.permissions().mode() & 0o100 != 0
    };
    let names = tree::names(root).into_iter();
    names.filter(is_executable).collect()
}

fn registry() -> TestRegistry {
    TestRegistry::new([portable_provider("acme/odd")
        .version("1.0.0")
        .archive(&current_platform(), odd_archive())])
}

#[test]
fn odd_package_is_installed_alike() {
    let registry = registry();
    let Some(fixture) = RealToolFixture::with_registry(&registry) else {
        return;
    };

    for dir in ["ours", "theirs"] {
        fixture.root(dir, &[(&format!("{HOST}/acme/odd"), "")]);
    }

    fixture.install("ours");
    fixture.init("theirs");

    assert_eq!(fixture.lock("ours"), fixture.lock("theirs"));
    let [ours, theirs] = ["ours", "theirs"]
        .map(|dir| fixture.context.work_dir().join(dir).join(".terraform/providers"));
    assert_eq!(tree::tree_with_digests(&ours), tree::tree_with_digests(&theirs));
    assert_eq!(executables(&ours), executables(&theirs));

    let lock = fixture.lock("ours");
    fixture.init("ours");
    assert_eq!(fixture.lock("ours"), lock);
}

#[test]
fn odd_package_passes_through_a_mirror() {
    let registry = registry();
    let Some(mut fixture) = RealToolFixture::with_registry(&registry) else {
        return;
    };

    let source = format!("{HOST}/acme/odd");
    for dir in ["near", "far"] {
        fixture.root(dir, &[(&source, "")]);
        fixture.install(dir);
    }
    fs::remove_file(fixture.lock_path("far")).expect("install wrote it");

    fixture.provender(&["mirror", "--root", "near", "--to", "mirror"]);
    drop(registry);

    let mirror = fixture.context.work_dir().join("mirror");
    let server = TestServer::serve_directory(&mirror);
    let methods = [
        format!("filesystem_mirror {{ path = \"{}\" }}", mirror.display()),
        format!("network_mirror {{ url = \"{}\" }}", server.url("/")),
    ];
    let lock = fixture.lock("near");

    for method in methods {
        fixture.use_only_method(&method);
        for dir in ["near", "far"] {
            let data = fixture.context.work_dir().join(dir).join(".terraform");
            fs::remove_dir_all(data).expect("the last run made it");
            fixture.init(dir);
        }
        assert_eq!(fixture.lock("near"), lock, "{method}");
        // An archive with directory entries has another `h1:` than its unpacked directory.
        // `terraform` then refuses its own lock file, if that has no other hash.
        fs::remove_file(fixture.lock_path("far")).expect("init wrote it");
    }
}
