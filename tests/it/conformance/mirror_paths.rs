//! `mirror-paths.json`: finding and installing packages of explicit and implied filesystem mirrors.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use provender_foundation::address::{PackageId, ProviderAddr, ProviderSource, Tool};
use provender_mirror::layout::{provider_archive, unpacked_provider};
use provender_packages::provider::{AcceptedLayouts, FilesystemMirrorSource};
use provender_settings::implied_mirror_dirs;
use provender_test_support::vectors::cases;
use provender_test_support::{archive, symlink};
use serde_json::Value;

use super::installation::{InstallSpec, InstalledProvider, install_provider, trusting_client};
use super::support::{Report, check_eq, flag, text_at, texts, write_plugin};

#[test]
fn mirrors_are_searched_as_the_tools_do() {
    let mut report = Report::new("mirror-paths.json");
    for case in cases("mirror-paths.json") {
        let name = case["name"].as_str().map_or_else(|| case.to_string(), str::to_owned);
        match text_at(&case, "kind") {
            "search" | "implied-dir" if cfg!(windows) => {
                report.skip(&name, "it records the links and the home directories of Unix");
            }
            "search" => report.case(&name, searched(&case)),
            "implied-dir"
                if cfg!(target_os = "macos")
                    && !text_at(&case, "mirror_root").contains("terraform.d") =>
            {
                report.skip(&name, "macOS has no XDG directories");
            }
            "implied-dir" => report.case(&name, implied(&case)),
            "path" => report.case(&name, paths(&case)),
            other => panic!("unknown kind `{other}`"),
        }
    }

    report.finish();
}

/// Fills a directory: plugins hold `x`, archives hold a plugin.
fn fill(root: &Path, files: &Value) {
    for file in files.as_array().expect("a list of files") {
        let path = root.join(file[0].as_str().expect("a path"));
        fs::create_dir_all(path.parent().expect("it lies below the root")).expect("it can be made");
        if let Some(target) = file[1][1].as_str() {
            let target = target.replace("FS", root.to_str().expect("text"));
            symlink(target, path).expect("a link can be made");
        } else if file[1] == "dir" {
            fs::create_dir_all(path).expect("it can be made");
        } else if path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("zip")) {
            let plugin = archive::ArchiveEntry {
                name: "terraform-provider-demo_v1.0.0".to_owned(),
                mode: 0o755,
                content: b"x".to_vec(),
            };
            fs::write(path, archive::zip(&[plugin])).expect("it can be written");
        } else {
            write_plugin(&path);
        }
    }
}

fn address(case: &Value) -> ProviderAddr {
    match ProviderSource::parse(text_at(case, "provider"), Tool::Terraform) {
        Ok(ProviderSource::Installable(addr)) => addr,
        other => panic!("{other:?}"),
    }
}

fn installed_from(case: &Value, root: &Path) -> InstalledProvider {
    let source = FilesystemMirrorSource::new(root, AcceptedLayouts::Any);
    let provider = address(case);
    let spec = InstallSpec {
        provider: &provider,
        constraint: case["constraint"].as_str(),
        prior_lock: case["prior_lock"].as_str(),
    };
    install_provider(Arc::new(source), &trusting_client(None), &spec)
}

fn searched(case: &Value) -> Result<(), String> {
    let fs_root = tempfile::tempdir().expect("a temporary directory can be made");
    let real = fs::canonicalize(fs_root.path()).expect("it is there");
    fill(&real, &case["files"]);

    let note = case["note"].as_str().unwrap_or_default();
    let configured = note.strip_prefix("the configured path is FS/");
    let configured = configured.map_or_else(|| real.clone(), |below| real.join(below));

    let installed = installed_from(case, &configured);
    check(case, &installed, "FS", &real)
}

fn check(
    case: &Value,
    installed: &InstalledProvider,
    placeholder: &str,
    base: &Path,
) -> Result<(), String> {
    installed.check_outcome(flag(case, "ok"))?;
    if !installed.is_ok() {
        return Ok(());
    }

    let (version, hashes) = installed.lock();
    check_eq(&version.as_str(), &text_at(case, "installed"))?;
    // This case does not record its plugin's content, so its hash cannot be reproduced.
    if case["name"] != "both same version" {
        check_eq(&hashes, &texts(case, "lock_hashes"))?;
    }

    let link = text_at(case, "link");
    let expected = link
        .strip_prefix(placeholder)
        .map(|below| PathBuf::from(format!("{}{below}", base.display())));
    check_eq(&installed.link(), &expected)
}

fn implied(case: &Value) -> Result<(), String> {
    let temp_dir = tempfile::tempdir().expect("a temporary directory can be made");
    let base = fs::canonicalize(temp_dir.path()).expect("it is there");
    let home = base.join("HOME");
    let cwd = base.join("CWD");
    let mirror = base.join(text_at(case, "mirror_root"));
    for dir in [&home, &cwd, &mirror] {
        fs::create_dir_all(dir).expect("it can be made");
    }
    fill(&mirror, &case["files"]);

    let mut variables = vec![("HOME".to_owned(), home.display().to_string())];
    for (name, value) in case["env"].as_object().expect("an object") {
        let value = value.as_str().expect("text").replace("HOME", home.to_str().expect("text"));
        variables.push((name.clone(), value));
    }

    let dirs = implied_mirror_dirs(Tool::Terraform, &variables.into_iter().collect(), &cwd);
    let [dir] = dirs.as_slice() else {
        return Err(format!("found {dirs:?}"));
    };

    let placeholder = text_at(case, "link").split('/').next().expect("a word").to_owned();
    check(case, &installed_from(case, dir), &placeholder, &base.join(&placeholder))
}

fn paths(case: &Value) -> Result<(), String> {
    let id = PackageId {
        addr: text_at(case, "provider").parse().expect("an address"),
        version: text_at(case, "version").parse().expect("a version"),
        platform: text_at(case, "platform").parse().expect("a platform"),
    };

    check_eq(&unpacked_provider(&id).as_str(), &text_at(case, "unpacked"))?;
    check_eq(&provider_archive(&id).as_str(), &text_at(case, "packed"))
}
