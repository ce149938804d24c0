//! Pastes the first hint for a denial, for each kind of source, layout and starting directory.

use provender_test_support::exit_code;
use provender_test_support::fixtures::basic::{net_with_versions, required_providers, run_line};
use provender_test_support::fixtures::module_server::ModuleFixture;
use provender_test_support::fixtures::names::{HOST, NET};
use provender_test_support::fixtures::remote_module::registry_with_remote_module;
use provender_test_support::fixtures::upgrade::{constrained_module_call, publish_module_releases};
use provender_test_support::module::call;
use provender_test_support::repository::{Repository, git, git_init};
use provender_test_support::server::Transport;

/// How the configuration comes to use release 1.1.0 of a package.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Source {
    Provider,
    RegistryModule,
    /// A downloaded module pins it.
    NestedModule,
    Git(Ref),
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Ref {
    Tag,
    CommentedCommit,
    BareCommit,
    /// `v1`, which still points to the release.
    MovingTag,
    /// `stable`, which does, too.
    NamedTag,
    /// `v1`, which has since moved to a newer release.
    MovedTag,
}

/// Where the root modules `dev` and `prod` name the package.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Layout {
    OwnFiles,
    SharedModule,
    /// In a file that two Terragrunt units include.
    SharedInclude,
}

/// The directory, and the command that meets the denial there.
const STARTS: [(&str, &str); 3] = [(".", "check"), ("prod", "install"), (".", "lock --root prod")];

struct Project {
    modules: ModuleFixture,
    repository: Repository,
    /// The package in a `deny` block.
    label: String,
}

impl Project {
    /// A locked project. The package has the releases 1.0.0 and 1.1.0.
    fn new(source: Source, layout: Layout) -> Self {
        let base = registry_with_remote_module().locking_only_linux();
        base.registry.publish(&net_with_versions(["1.0.0", "1.1.0"]));
        publish_module_releases(&base, "far", &[("1.0.0", ""), ("1.1.0", "")]);
        let pins = ["\"1.0.0\"", "\"1.1.0\""].map(constrained_module_call);
        publish_module_releases(&base, "app", &[("1.0.0", &pins[0]), ("1.1.0", &pins[1])]);
        git_init(&base.cx.work_dir());

        let modules = ModuleFixture::with_fixture(base, Transport::Plain);
        let repository = modules.repository("acme/vpc");
        let label = match source {
            Source::Provider => NET.to_owned(),
            Source::RegistryModule | Source::NestedModule => format!("{HOST}/acme/far/any"),
            Source::Git(_) => "localhost/acme/vpc".to_owned(),
        };

        let project = Self { modules, repository, label };
        project.write(source, layout);
        run_line(&project.modules.base, "lock --recursive").expect_code(0);
        if source == Source::Git(Ref::MovedTag) {
            project.release("v1.2.0");
        }
        project
    }

    /// Publishes `tag`, and moves `v1` and `stable` to it. Returns its commit.
    fn release(&self, tag: &str) -> String {
        let commit = self.repository.commit([("main.tf", &format!("# {tag}"))], tag);
        for name in ["v1", "stable"] {
            git(&self.repository.work, &["tag", "--force", name]);
        }
        self.repository.publish();
        commit
    }

    /// The `source` argument of a git source, with its comment.
    fn git_source(&self, kind: Ref) -> String {
        self.release("v1.0.0");
        let commit = self.release("v1.1.0");

        let (reference, comment) = match kind {
            Ref::CommentedCommit => (&*commit, " # v1.1.0"),
            Ref::BareCommit => (&*commit, ""),
            Ref::MovingTag | Ref::MovedTag => ("v1", ""),
            Ref::NamedTag => ("stable", ""),
            Ref::Tag => ("v1.1.0", ""),
        };
        format!("source = \"{}?ref={reference}\"{comment}", self.repository.url)
    }

    fn write(&self, source: Source, layout: Layout) {
        let text = match (source, layout) {
            (Source::Provider, _) => required_providers([("acme/net", "1.1.0")]),
            (Source::RegistryModule, _) => constrained_module_call("\"1.1.0\""),
            (Source::NestedModule, _) => constrained_module_call("\"1.1.0\"").replace("far", "app"),
            (Source::Git(kind), Layout::SharedInclude) => {
                format!("terraform {{\n  {}\n}}\n", self.git_source(kind))
            }
            (Source::Git(kind), _) => {
                format!("module \"vpc\" {{\n  {}\n}}\n", self.git_source(kind))
            }
        };

        let base = &self.modules.base;
        for root in ["dev", "prod"] {
            let files = match layout {
                Layout::OwnFiles => vec![(format!("{root}/main.tf"), text.clone())],
                Layout::SharedModule => vec![
                    (format!("{root}/main.tf"), call("shared", "../shared")),
                    ("shared/main.tf".to_owned(), text.clone()),
                ],
                Layout::SharedInclude => vec![
                    (
                        format!("{root}/terragrunt.hcl"),
                        "include \"vpc\" {\n  path = \"../vpc.hcl\"\n}\n".to_owned(),
                    ),
                    ("vpc.hcl".to_owned(), text.clone()),
                ],
            };
            for (path, text) in files {
                base.cx.write(&path, text);
            }
            if layout != Layout::SharedInclude {
                base.backend_in(root);
            }
        }
    }

    fn deny(&self, versions: &str) {
        let rule = format!("deny \"{}@{versions}\" {{}}\n", self.label);
        self.modules.base.cx.write("provender.hcl", rule);
    }

    /// The first hint of `command`, which meets a denial in `dir`. Later commands run there, too.
    fn first_hint(&mut self, dir: &str, command: &str) -> String {
        let base = &mut self.modules.base;
        base.cx.set_work_dir(base.cx.work_dir().join(dir));

        let outcome = run_line(base, command).expect_failure(exit_code::NOT_FOUND, "is denied");
        let hint = outcome.stderr.lines().find(|line| line.starts_with("hint:")).unwrap();
        hint.replace("[PORT]", self.modules.server.base_url().rsplit(':').next().unwrap())
    }
}

fn first_hint_works(source: Source) {
    let is_git = matches!(source, Source::Git(_));
    let layouts = [Layout::OwnFiles, Layout::SharedModule].into_iter();

    for layout in layouts.chain(is_git.then_some(Layout::SharedInclude)) {
        for (dir, command) in STARTS {
            let mut project = Project::new(source, layout);
            project.deny("1.1.0");

            let hint = project.first_hint(dir, command);
            let case = format!("{layout:?}, `{command}` in `{dir}`: {hint}");

            let commands: Vec<_> = hint.split("`provender ").skip(1).collect();
            let [pasted] = commands[..] else { panic!("{case}") };
            let base = &project.modules.base;
            let mut outcome = run_line(base, pasted.split('`').next().unwrap());
            if source == Source::NestedModule {
                // Only an older release of the calling module helps, which needs an option.
                let (_, next) = outcome.stderr.split_once("hint: run `provender ").expect(&case);
                outcome = run_line(base, next.split('`').next().unwrap());
            }
            let outcome = outcome.expect_code(0);

            // A moving tag stays in the source, so no shared file changes.
            let is_for_all = command == "check";
            let reaches_dev =
                !is_for_all && layout != Layout::OwnFiles && source != Source::Git(Ref::MovedTag);
            assert_eq!(outcome.stderr.contains("also changes"), reaches_dev, "{case}: {outcome}");

            let top = if dir == "." { "." } else { ".." };
            let roots = if is_for_all || reaches_dev { "--recursive" } else { "--root prod" };
            run_line(base, &format!("check --chdir {top} {roots}")).expect_code(0);
        }
    }

    let mut project = Project::new(source, Layout::OwnFiles);
    project.deny("< 5");
    let hint = project.first_hint(".", "upgrade --denied --recursive");
    assert!(hint.contains("no other release") && !hint.contains("`provender"), "{hint}");
}

macro_rules! first_hint_tests {
    ($($name:ident: $source:expr,)*) => {$(
        #[test]
        fn $name() {
            first_hint_works($source);
        }
    )*};
}

first_hint_tests! {
    first_hint_replaces_a_provider: Source::Provider,
    first_hint_replaces_a_registry_module: Source::RegistryModule,
    first_hint_replaces_a_nested_module: Source::NestedModule,
    first_hint_replaces_a_tag: Source::Git(Ref::Tag),
    first_hint_replaces_a_commented_commit: Source::Git(Ref::CommentedCommit),
    first_hint_replaces_a_bare_commit: Source::Git(Ref::BareCommit),
    first_hint_leaves_a_moving_tag: Source::Git(Ref::MovingTag),
    first_hint_leaves_a_named_tag: Source::Git(Ref::NamedTag),
    first_hint_follows_a_moved_tag: Source::Git(Ref::MovedTag),
}
