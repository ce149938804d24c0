//! `archive-url.json`: archives and redirecting servers, each installed as the module `m`.
//!
//! Unlike the tools, we keep only the executable bit of a file's mode, and send no HEAD request
//! (facts/modules 6.4, 2.5).

use std::io::Write as _;

use super::installation::{downloader, install_module_calls, offline_resolver};
use provender_foundation::address::Tool;
use provender_packages::module::ModuleResolver;
use provender_packages::report::Action;
use provender_protocols::http::{Client, ClientOptions};
use provender_test_support::archive::{ArchiveEntry, zip};
use provender_test_support::server::Transport;
use provender_test_support::vectors::cases;
use provender_test_support::{Reply, TestServer};
use serde_json::Value;

use super::registry_client::block_on;
use super::support::{Report, check_eq, flag, text_at};
use super::tar_archives::{entry_mode, gz, tar, tar_gz};

const MAIN: &str = "output \"v\" {\n value = 1\n}\n";

#[test]
fn archives_are_unpacked_as_by_the_tools() {
    let mut report = Report::new("archive-url.json");
    for case in cases("archive-url.json") {
        let id = text_at(&case, "id");
        let has_digest = text_at(&case, "url").contains("checksum=") && case["ok"] == true;
        if has_digest {
            report.skip(id, "the archive of that digest is not in the cases; kinds of checksums are tested in `package`");
            continue;
        }

        report.case(id, archive(&case));
    }

    report.finish();
}

fn archive(case: &Value) -> Result<(), String> {
    let server = TestServer::builder().transport(Transport::Plain).start();
    let port = server.port().to_string();
    let with_port = |text: &str| text.replace("PORT", &port);
    serve(case, &server, &with_port);

    let root = tempfile::tempdir().unwrap();
    let call = format!("module \"m\" {{\n  source = \"{}\"\n}}\n", with_port(text_at(case, "url")));
    std::fs::write(root.path().join("main.tf"), call).unwrap();

    let http = Client::new(ClientOptions::default()).unwrap();
    let origins = ModuleResolver {
        downloader: downloader(&http, Tool::Terraform),
        ..offline_resolver(Tool::Terraform)
    };

    let summary = block_on(install_module_calls(root.path(), &origins, &http, Tool::Terraform))?;
    let module = summary.modules.first().ok_or("no module")?;

    if !flag(case, "ok") {
        return check_eq(&module.action, &Action::Failed);
    }
    if let Some(error) = &module.error {
        let why = std::error::Error::source(error).map(ToString::to_string);
        return Err(format!("refused: {error}: {why:?}"));
    }

    requests(case, &server)?;

    let manifest =
        std::fs::read_to_string(root.path().join(".terraform/modules/modules.json")).unwrap();
    let dir = format!("\"Dir\":\"{}\"", text_at(case, "dir"));
    check_eq(&manifest.contains(&dir), &true)
        .map_err(|mismatch| format!("{mismatch}: {manifest}"))?;
    compare_tree(&root.path().join(".terraform/modules/m"), case)
}

fn requests(case: &Value, server: &TestServer) -> Result<(), String> {
    let recorded = case["requests"].as_array().into_iter().flatten();
    let recorded: Vec<&str> =
        recorded.filter_map(Value::as_str).filter(|line| !line.starts_with("HEAD")).collect();
    check_eq(&server.request_lines(), &recorded.into_iter().map(str::to_owned).collect())
}

#[cfg(unix)]
fn compare_tree(dir: &std::path::Path, case: &Value) -> Result<(), String> {
    use std::os::unix::fs::MetadataExt as _;

    // The kind of file, and whether anybody may execute it.
    let kind = |mode: u32| (mode & 0o170_000, mode & 0o111 != 0);

    let mut got = Vec::new();
    let mut pending = vec![dir.to_owned()];
    while let Some(next) = pending.pop() {
        for entry in std::fs::read_dir(next).unwrap() {
            let path = entry.unwrap().path();
            let metadata = path.symlink_metadata().unwrap();
            let name = path.strip_prefix(dir).unwrap().to_string_lossy().into_owned();
            if metadata.is_dir() {
                pending.push(path);
            }
            let size = metadata.is_file().then_some(metadata.len());
            got.push((name, kind(metadata.mode()), size));
        }
    }
    got.sort();

    let expected = case["tree"].as_array().unwrap().iter().map(|entry| {
        let mode = u32::from_str_radix(text_at(entry, "mode"), 8).unwrap();
        (text_at(entry, "path").to_owned(), kind(mode), entry["size"].as_u64())
    });
    check_eq(&got, &expected.collect())
}

#[cfg(not(unix))]
#[expect(clippy::unnecessary_wraps, reason = "it has the signature of the function for Unix")]
fn compare_tree(_: &std::path::Path, _: &Value) -> Result<(), String> {
    Ok(())
}

fn serve(case: &Value, server: &TestServer, with_port: &dyn Fn(&str) -> String) {
    let archive = &case["served"];
    let url = with_port(text_at(case, "url"));
    let path = url.split_once("://").unwrap().1.split_once('/').unwrap().1;
    let path = format!("/{}", path.split(['?']).next().unwrap().split("//").next().unwrap());

    let usual = [serde_json::json!({"name": "main.tf", "content": MAIN, "mode": "644"})];
    server.route("/a.zip", Reply::body(packed("zip", &usual)));
    let members = [("top/main.tf", MAIN), ("top/sub/main.tf", MAIN)];
    server.route("/t.tar.gz", Reply::body(tar_gz(&members)));

    let entries = archive["entries"].as_array().cloned().unwrap_or_default();
    match text_at(archive, "format") {
        "raw" => server.route(&path, Reply::body("raw")),
        format => {
            let is_given = archive.get("entries").is_some();
            let entries = if is_given { entries } else { usual.to_vec() };
            server.route(&path, Reply::body(packed(format, &entries)));
        }
    }

    for (path, described) in case["other_answers"].as_object().into_iter().flatten() {
        if described["body"] == "(archive)" {
            continue;
        }

        let status = u16::try_from(described["status"].as_u64().unwrap()).unwrap();
        let body = with_port(described["body"].as_str().unwrap_or_default());
        let mut reply = Reply { body: body.into(), ..Reply::status(status) };
        for (name, value) in described["headers"].as_object().into_iter().flatten() {
            reply = reply.header(name, &with_port(value.as_str().unwrap()));
        }
        server.route(path, reply);
    }
}

fn packed(format: &str, entries: &[Value]) -> Vec<u8> {
    if format == "zip" {
        let member = |entry: &Value| ArchiveEntry {
            name: text_at(entry, "name").to_owned(),
            mode: entry_mode(entry),
            content: entry["content"].as_str().unwrap_or_default().as_bytes().to_vec(),
        };
        let members: Vec<ArchiveEntry> = entries.iter().map(member).collect();
        return zip(&members).to_vec();
    }

    let tar = tar(entries);
    match format {
        "tar.gz" => gz(&tar),
        "tar.bz2" => {
            let mut encoder = bzip2::write::BzEncoder::new(Vec::new(), bzip2::Compression::fast());
            encoder.write_all(&tar).unwrap();
            encoder.finish().unwrap()
        }
        "tar.xz" => xz(&tar),
        "tar" => tar,
        other => panic!("unknown format `{other}`"),
    }
}

fn xz(bytes: &[u8]) -> Vec<u8> {
    let options = lzma_rust2::XzOptions::with_preset(1);
    let mut writer = lzma_rust2::XzWriter::new(Vec::new(), options).unwrap();
    writer.write_all(bytes).unwrap();
    writer.finish().unwrap()
}
