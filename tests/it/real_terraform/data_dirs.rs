//! For each spelling of the data directory, `modules.json` and `path.module` are those of the tool.

use std::fs;
use std::path::{Path, PathBuf};

use provender_test_support::fixtures::real_tool::RealToolFixture;
use provender_test_support::module::call;
use provender_test_support::repository::Repository;
use provender_test_support::terraform::RealTool;
use provender_test_support::{TestRegistry, programs, symlink, terraform, tree};

/// A module that makes these calls, and shows its own directory and theirs.
fn module(calls: &[(&str, &str)]) -> String {
    let blocks: String = calls.iter().map(|(name, source)| call(name, source)).collect();
    let values: Vec<_> = calls.iter().map(|(name, _)| format!("module.{name}")).collect();
    format!("{blocks}output \"dirs\" {{ value = [path.module, {}] }}\n", values.join(", "))
}

/// A root module that calls a repository and a directory by its absolute path. Both make local calls,
/// and behind one of these is a second tag.
fn fixture(tool: &RealTool) -> (RealToolFixture, Repository) {
    let fixture = RealToolFixture::with_tool(tool, &TestRegistry::new([]));
    let context = &fixture.context;

    let bare = context.path("module.git");
    let url = format!("file://{}", bare.display());
    let repository = Repository::create(context.path("module"), bare, &url);
    let top = module(&[("sub", "../top/sub")]);
    let sub = module(&[("leaf", &repository.source("//leaf?ref=v2")), ("near", "../../leaf")]);
    let leaf = module(&[]);
    repository
        .commit([("top/main.tf", &top), ("top/sub/main.tf", &sub), ("leaf/main.tf", &leaf)], "v1");
    repository.commit([], "v2");

    context.write("../shared/main.tf", module(&[("sub", "./sub")]));
    context.write("../shared/sub/main.tf", &leaf);
    fs::create_dir(context.path("disk")).unwrap();
    symlink(context.path("disk"), context.path("link")).unwrap();

    let shared = context.path("shared").display().to_string();
    context.write("main.tf", module(&[("m", &repository.source("//top?ref=v1")), ("s", &shared)]));
    fixture.provender(&["lock"]);
    (fixture, repository)
}

fn plan(fixture: &RealToolFixture) -> String {
    fixture.terraform(".", &["plan", "-no-color"]).expect_code(0).stdout
}

fn manifest(data_dir: &Path) -> String {
    fs::read_to_string(data_dir.join("modules/modules.json")).unwrap()
}

#[test]
fn manifest_and_module_paths_are_those_of_the_tool() {
    for tool in terraform::all_without_tls() {
        let (mut fixture, _) = fixture(&tool);
        symlink(&tool.program, fixture.context.path(&format!("bin/{}", tool.name))).unwrap();
        let work_dir = fixture.context.work_dir();
        let relative = [".terraform", "./data/../data/dev/", "../outside", "../link/relative"];
        let absolute = [
            work_dir.join(".terraform"),
            fixture.context.path("disk/data"),
            fixture.context.path("link/data"),
        ];

        for name in relative.map(PathBuf::from).into_iter().chain(absolute) {
            let what = format!("`{}` with `{}`", name.display(), tool.program.display());
            let data_dir = work_dir.join(&name);
            fixture.context.env("TF_DATA_DIR", &name);

            fixture.init(".");
            let expected = (manifest(&data_dir), plan(&fixture));
            fixture.provender(&["verify"]);

            // The tool would download a module again with its `.git`.
            tree::remove_path(&data_dir);
            fixture.provender(&["exec", tool.name, "init"]);
            assert!(!data_dir.join("modules/m.sub.leaf/.git").exists(), "{what}");
            assert_eq!((manifest(&data_dir), plan(&fixture)), expected, "{what}");

            // `install` does not start the tool, and writes what its current release does.
            tree::remove_path(&data_dir);
            fixture.provender(&["install"]);
            if tool.name == "terraform" || tool.version() >= (1, 13) {
                assert_eq!(manifest(&data_dir), expected.0, "{what}");
            }
            tree::remove_path(&data_dir);
        }
    }
}

#[test]
fn init_fails_if_the_tool_has_replaced_a_locked_module() {
    let Some(tool) = terraform::find_without_tls("terraform") else { return };
    let (fixture, repository) = fixture(&tool);
    let context = &fixture.context;

    // Like a release that spells a local source in another way.
    let script = format!(
        "#!/bin/sh\nfile=.terraform/modules/modules.json\n\
         [ $1 != init ] || {{ sed 's|../top/sub|./other|' $file >new && mv new $file; }}\n\
         exec '{}' \"$@\"\n",
        tool.program.display()
    );
    programs::write_executable(&context.path("bin/terraform"), &script);
    context.run(["exec", "--offline", "terraform", "init"]).expect_code(0);

    repository.commit([("leaf/main.tf", "# moved\n")], "v2");
    let outcome = context.run(["exec", "--offline", "terraform", "init"]);
    outcome.expect_failure(1, "module `m.sub.leaf` is not installed as locked");

    fixture.provender(&["install", "--offline"]);
    fixture.provender(&["verify"]);
}
