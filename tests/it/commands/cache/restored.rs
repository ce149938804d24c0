//! Containers and CI caches: other owners, other modes, and files that were copied back.

use std::fs;
use std::os::unix::fs::{PermissionsExt, lchown};
use std::path::Path;

use provender_test_support::archive::{archive_entry, zip};
use provender_test_support::fixtures::basic::{Fixture, edit_json, required_providers, run_lock};
use provender_test_support::fixtures::names::{HOST, LINUX};
use provender_test_support::fixtures::remote_module::{
    REMOTE_MODULE_ARCHIVE, registry_with_remote_module, remote_module_call,
};
use provender_test_support::{Reply, programs, tree};

/// A root module with a module and a provider, locked and installed.
fn installed(plugin_cache: Option<&str>) -> Fixture {
    let mut fixture = registry_with_remote_module();
    fs::create_dir(fixture.cx.work_dir().join(".git")).unwrap();
    if let Some(dir) = plugin_cache {
        fs::create_dir(fixture.cx.work_dir().join(dir)).unwrap();
        fixture.cx.env("TF_PLUGIN_CACHE_DIR", dir);
    }

    fixture.cx.write("main.tf", remote_module_call());
    run_lock(&fixture, &[]).expect_code(0);
    fixture.install([]).expect_code(0);
    fixture.registry.clear_requests();
    fixture
}

/// Gives everything in `path` to another user, if the test has the permission, and sets the modes.
fn restore_with_modes(path: &Path, file_mode: u32, dir_mode: u32) {
    if path.is_symlink() {
        return;
    }

    for entry in fs::read_dir(path).into_iter().flatten() {
        restore_with_modes(&entry.unwrap().path(), file_mode, dir_mode);
    }
    if let Err(error) = lchown(path, Some(4321), Some(4321)) {
        assert!(!rustix::process::geteuid().is_root(), "cannot change the owner: {error}");
        programs::report_skipped("root, to give files to another user");
    }

    let mode = if path.is_dir() { dir_mode } else { file_mode };
    fs::set_permissions(path, PermissionsExt::from_mode(mode)).unwrap();
}

#[track_caller]
fn works_offline(fixture: &Fixture) {
    let outcome = fixture.install(["--locked", "--offline"]).expect_code(0);
    assert!(!outcome.stderr.contains("warning"), "{outcome}");
    fixture.run(["verify", "--platform", LINUX]).expect_code(0);
    assert_eq!(fixture.registry.request_lines(), [""; 0]);
}

#[test]
fn installed_files_of_another_user_are_kept_and_get_their_executable_bit_back_as_root() {
    let fixture = installed(None);
    fs::remove_dir_all(fixture.cx.cache()).unwrap();
    restore_with_modes(&fixture.cx.work_dir().join(".terraform"), 0o666, 0o777);
    works_offline(&fixture);
}

#[test]
fn restored_plugin_cache_is_linked_wherever_it_is_as_root() {
    for dir in ["plugins", "../plugins"] {
        let fixture = installed(Some(dir));
        fs::remove_dir_all(fixture.cx.cache()).unwrap();
        fs::remove_dir_all(fixture.cx.work_dir().join(".terraform/providers")).unwrap();
        restore_with_modes(&fixture.cx.work_dir().join(dir), 0o666, 0o777);

        works_offline(&fixture);
        let package = format!(".terraform/providers/{HOST}/acme/net/1.0.0/{LINUX}");
        assert!(fixture.cx.work_dir().join(package).is_symlink(), "{dir}");
    }
}

#[test]
fn package_cache_on_a_volume_of_a_group_serves_providers_and_modules_as_root() {
    let fixture = installed(None);
    fixture.uninstall_in(".");
    restore_with_modes(&fixture.cx.cache(), 0o660, 0o2770);
    works_offline(&fixture);
}

/// Installs a module and a provider in a new root module `root`.
fn install_with_umask(fixture: &Fixture, root: &str, umask: &str) {
    let configuration = remote_module_call() + &required_providers([("acme/net", "")]);
    fixture.cx.write(&format!("{root}/main.tf"), configuration);
    let install =
        fixture.cx.command(["-C", root, "install", "--link-mode=copy", "--platform", LINUX]);

    let mut shell = std::process::Command::new("/bin/sh");
    shell.args(["-c", &format!("umask {umask}; exec \"$@\""), "sh"]);
    shell.arg(install.get_program()).args(install.get_args()).current_dir(fixture.cx.work_dir());
    shell.env_clear().envs(install.get_envs().filter_map(|(name, value)| Some((name, value?))));
    assert!(shell.output().unwrap().status.success());
}

#[test]
fn files_of_an_archived_module_have_the_usual_mode_under_any_umask() {
    let fixture = registry_with_remote_module();

    for umask in ["027", "002", "022"] {
        install_with_umask(&fixture, umask, umask);

        let file = fixture.cx.work_dir().join(umask).join(".terraform/modules/far/main.tf");
        assert_eq!(file.metadata().unwrap().permissions().mode() & 0o777, 0o644, "{umask}");
    }
}

#[test]
fn copies_from_the_cache_get_the_umask_of_this_run() {
    let fixture = registry_with_remote_module();
    install_with_umask(&fixture, "lax", "000");
    install_with_umask(&fixture, "strict", "022");

    let installed = fixture.cx.work_dir().join("strict/.terraform");
    for name in tree::names(&installed) {
        let mode = installed.join(&name).metadata().unwrap().permissions().mode();
        assert_eq!(mode & 0o022, 0, "{name}");
    }
}

#[test]
fn cached_archive_without_a_record_of_its_modes_is_downloaded_again_if_possible() {
    let fixture = registry_with_remote_module();
    let archive = zip(&[archive_entry("main.tf", 0o664, b"")]);
    fixture.registry.route(REMOTE_MODULE_ARCHIVE, Reply::body(archive));
    fixture.cx.write("main.tf", remote_module_call());
    fixture.run(["lock"]).expect_code(0);

    let installed_mode = || {
        for pointer in fs::read_dir(fixture.cx.cache().join("v1/module-sources")).unwrap() {
            edit_json(&pointer.unwrap().path(), |json| {
                json.as_object_mut().unwrap().remove("modes");
            });
        }
        fixture.install([]).expect_code(0);

        let dir = fixture.cx.work_dir().join(".terraform");
        let mode = dir.join("modules/far/main.tf").metadata().unwrap().permissions().mode();
        fs::remove_dir_all(dir).unwrap();
        mode & 0o777
    };

    assert_eq!(installed_mode(), 0o664);
    fixture.registry.route(REMOTE_MODULE_ARCHIVE, Reply::status(404));
    assert_eq!(installed_mode(), 0o644);
}
