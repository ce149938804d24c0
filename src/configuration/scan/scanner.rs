//! Scans a module: lists its files, reads them, merges their declarations and collects the
//! requirements.
//!
//! The declarations in a module's files are read only once, however often the module is called
//! ([`ParsedModule`]). Only its own module calls and computed requirements depend on the values
//! passed to it.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use provender_foundation::address::Tool;
use provender_foundation::fs::ReadRoot;
use provender_foundation::task::with_large_stack;

use crate::eval::{EvalScope, ExpressionText, InputValue, ModuleInputs, Variable};
use crate::scan::declaration::DeclarationDecoder;
use crate::scan::file_set::{ConfigFile, DEFAULT_TEST_DIR, FileSet, ModuleKind};
use crate::scan::module::{Module, Stack, TestFile};
use crate::scan::module_call::{ModuleBlock, ModuleCall};
use crate::scan::overlay::UnitOverlay;
use crate::scan::parse_cache::parse_cached;
use crate::scan::problem::{ConfigProblem, ConfigProblems, ScanError};
use crate::scan::requirements::{ComputedProvider, RequirementCollector, Requirements};
use crate::scan::schema::{self, BodySchema};
use crate::scan::source_file::SourceFile;
use crate::scan::state_location::StateLocation;
use crate::scan::syntax::Content;
use crate::scan::tool_versions::ToolVersions;
use crate::unresolved_part::UnresolvedPart;

/// The maximum size of the files of one module. Links can make one file count thousands of times.
const MAX_MODULE_BYTES: usize = 64 << 20;

/// The requirements and module calls of one module, evaluated for one set of inputs.
///
/// [`scan_module`] and [`crate::ModuleWalk`] create it. Override files are applied, and called
/// modules are not included. A source that cannot be computed is [`crate::CallSource::Unknown`],
/// never a guess.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ModuleScan {
    /// The declarations. All calls of the module share them, unless a requirement is computed.
    pub declarations: Arc<Declarations>,
    /// The module calls in name order, followed by those in test files.
    pub module_calls: Vec<ModuleCall>,
}

/// The declarations in the files of a module.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Declarations {
    pub requirements: Requirements,
    pub(crate) tool_versions: ToolVersions,
    /// The blocks and files that are not understood, and may name packages.
    pub(crate) unresolved: Vec<UnresolvedPart>,
    /// Whether the module has any block of an unknown type, which may require providers.
    pub(crate) has_unknown_blocks: bool,
    /// Where the state is, if there is a backend.
    pub state: Option<StateLocation>,
    /// Whether the configuration has a `provider` block.
    pub(crate) has_provider_block: bool,
    /// The configuration files without test files. Empty for a root module without configuration.
    pub files: Vec<PathBuf>,
    /// Whether the module has test files. Only those of a root module are read.
    pub(crate) has_tests: bool,
}

/// Scans the module in `directory`, including the test files of a root module, but not the modules
/// that it calls. Variables have their defaults, and symlinks are not restricted.
///
/// Fails if the directory cannot be read, or one of its configuration files is unreadable or
/// invalid.
pub fn scan_module(
    directory: &Path,
    tool: Tool,
    kind: ModuleKind,
) -> Result<ModuleScan, ScanError> {
    ParsedModule::read(directory, None, tool, kind)?.scan(&ModuleInputs::for_root())
}

/// The files of one module, parsed, checked and merged with their override files.
///
/// [`Self::read`] creates it, and fails if any file is invalid. Nothing in it depends on input
/// values, so all calls of the module can share it. [`Self::scan`] evaluates it for one call.
#[derive(Debug)]
pub(crate) struct ParsedModule {
    directory: PathBuf,
    tool: Tool,
    declarations: Arc<Declarations>,
    variables: BTreeMap<String, Variable>,
    locals: BTreeMap<String, ExpressionText>,
    calls: Vec<ModuleBlock>,
    computed_providers: Vec<ComputedProvider>,
}

impl ParsedModule {
    pub(crate) fn call_count(&self) -> usize {
        self.calls.len()
    }

    /// Whether a source or a requirement can depend on the value of a variable.
    pub(crate) fn may_use_variables(&self) -> bool {
        let is_usable =
            |variable: &Variable| self.tool == Tool::Tofu || variable.is_const == Some(true);
        !(self.calls.is_empty() && self.computed_providers.is_empty())
            && self.variables.values().any(is_usable)
    }

    /// The source of each module call, and whether the call is in a test file. A source that is not
    /// a constant is `None`.
    pub(super) fn literal_sources(&self) -> impl Iterator<Item = (Option<String>, bool)> {
        self.calls.iter().map(|call| {
            let source = call.source.as_ref().and_then(|source| source.value.to_text());
            (source, call.test_file.is_some())
        })
    }

    pub(super) fn declarations(&self) -> &Declarations {
        &self.declarations
    }

    /// Whether the module has configuration files, besides tests.
    pub(super) fn has_files(&self) -> bool {
        !self.declarations.files.is_empty()
    }

    /// Reads the module in `directory`. `read_root` is its package or repository.
    pub(crate) fn read(
        directory: &Path,
        read_root: Option<&ReadRoot>,
        tool: Tool,
        kind: ModuleKind,
    ) -> Result<Self, ScanError> {
        Self::read_with(directory, read_root, tool, kind, DEFAULT_TEST_DIR, None)
    }

    /// Like [`Self::read`], with tests in `test_dir`, and with the files of a Terragrunt unit on
    /// top of those in `directory`.
    pub(crate) fn read_with(
        directory: &Path,
        read_root: Option<&ReadRoot>,
        tool: Tool,
        kind: ModuleKind,
        test_dir: &str,
        overlay: Option<&UnitOverlay<'_>>,
    ) -> Result<Self, ScanError> {
        let unreadable = |source| ScanError::Directory { directory: directory.to_owned(), source };
        let added = overlay.into_iter().flat_map(UnitOverlay::names).collect();
        let files =
            FileSet::list_with(directory, tool, kind, test_dir, added).map_err(unreadable)?;

        // If the directory cannot be resolved, reading each file reports the reason.
        let resolved = read_root.and_then(|read_root| read_root.resolve(directory).ok());
        let scanner = Scanner {
            directory,
            resolved: resolved.as_deref().unwrap_or(directory),
            read_root,
            overlay,
            tool,
            bytes: 0,
            problems: ConfigProblems::default(),
        };
        with_large_stack(|| scanner.parse(&files)).map_err(unreadable)?
    }

    /// Evaluates the module calls with these inputs.
    ///
    /// Fails if a call is invalid; an unknown source is not an error.
    pub(crate) fn scan(&self, inputs: &ModuleInputs) -> Result<ModuleScan, ScanError> {
        self.in_scope(inputs, |scope| self.scan_in(scope))?
    }

    /// Like [`Self::scan`], but `None` if a source or version refers to a variable.
    pub(crate) fn scan_without_variables(
        &self,
        inputs: &ModuleInputs,
    ) -> Result<Option<ModuleScan>, ScanError> {
        self.in_scope(inputs, |scope| {
            let scan = self.scan_in(scope);
            if scope.has_used_variables() { Ok(None) } else { scan.map(Some) }
        })?
    }

    /// The values that each call passes to its module, in the order of
    /// [`ModuleScan::module_calls`].
    pub(crate) fn evaluate_arguments(
        &self,
        inputs: &ModuleInputs,
    ) -> Result<Vec<BTreeMap<String, InputValue>>, ScanError> {
        self.in_scope(inputs, |scope| {
            self.calls.iter().map(|call| call.evaluate_arguments(scope)).collect()
        })
    }

    fn in_scope<T: Send>(
        &self,
        inputs: &ModuleInputs,
        evaluate: impl FnOnce(&EvalScope<'_>) -> T + Send,
    ) -> Result<T, ScanError> {
        with_large_stack(|| evaluate(&self.scope(inputs)))
            .map_err(|source| ScanError::Directory { directory: self.directory.clone(), source })
    }

    fn scope<'s>(&'s self, inputs: &'s ModuleInputs) -> EvalScope<'s> {
        EvalScope::new(self.tool, inputs, &self.variables, &self.locals)
    }

    fn scan_in(&self, scope: &EvalScope<'_>) -> Result<ModuleScan, ScanError> {
        let mut problems = ConfigProblems::default();
        let module_calls = self.evaluate_calls(scope, &mut problems);

        let mut declarations = Arc::clone(&self.declarations);
        for provider in &self.computed_providers {
            let requirements = &mut Arc::make_mut(&mut declarations).requirements;
            requirements.add_computed(provider, scope, &mut problems);
        }

        problems.into_result(&self.directory)?;
        Ok(ModuleScan { declarations, module_calls })
    }

    fn evaluate_calls(
        &self,
        scope: &EvalScope<'_>,
        problems: &mut ConfigProblems,
    ) -> Vec<ModuleCall> {
        self.calls.iter().filter_map(|call| problems.record(call.evaluate(scope))).collect()
    }
}

struct Scanner<'d> {
    directory: &'d Path,
    /// `directory` with its symlinks resolved, if that was possible.
    resolved: &'d Path,
    read_root: Option<&'d ReadRoot>,
    overlay: Option<&'d UnitOverlay<'d>>,
    tool: Tool,
    bytes: usize,
    problems: ConfigProblems,
}

impl Scanner<'_> {
    fn parse(mut self, files: &FileSet) -> Result<ParsedModule, ScanError> {
        let mut module = self.read_module(files);
        let tests = self.read_tests(&files.tests);
        let stack = self.read_stack(&files.stack);

        let blocks = module.unknown_blocks.iter();
        let unresolved = blocks.filter_map(|block| block.to_part(self.directory)).collect();

        let mut collector = RequirementCollector::new(&module, self.tool, &mut self.problems);
        for provider in tests.iter().flat_map(|test| &test.providers) {
            collector.add_provider_block(provider);
        }
        for provider in &stack.providers {
            collector.add_entry(provider);
        }
        let RequirementCollector { requirements, computed, .. } = collector;

        let config_files = files.primary.iter().chain(&files.overrides).chain(&files.stack);
        let in_tests = tests.into_iter().flat_map(|test| test.calls);
        let calls = std::mem::take(&mut module.calls).into_values();
        let calls: Vec<_> = calls.chain(stack.calls).chain(in_tests).collect();

        // Only calls and computed requirements are evaluated, and most called modules have neither.
        let is_evaluated = !calls.is_empty() || !computed.is_empty();
        let variables = if is_evaluated { module.variables() } else { BTreeMap::new() };

        let parsed = ParsedModule {
            directory: self.directory.to_owned(),
            tool: self.tool,
            declarations: Arc::new(Declarations {
                requirements,
                tool_versions: module.tool_versions,
                unresolved,
                has_unknown_blocks: !module.unknown_blocks.is_empty(),
                state: module.state,
                has_provider_block: !module.providers.is_empty(),
                files: config_files.map(|file| self.directory.join(&file.path)).collect(),
                has_tests: !files.tests.is_empty(),
            }),
            variables,
            locals: module.locals,
            calls,
            computed_providers: computed,
        };

        if !self.problems.is_empty() {
            // Also evaluate the module calls, so that their problems are reported in the same run.
            parsed.evaluate_calls(&parsed.scope(&ModuleInputs::for_root()), &mut self.problems);
        }
        self.problems.into_result(self.directory)?;
        Ok(parsed)
    }

    fn read_module(&mut self, files: &FileSet) -> Module {
        let mut module = Module::default();
        for file in &files.primary {
            let content = self.read_file(file, &schema::CONFIGURATION);
            let mut decoder = DeclarationDecoder { tool: self.tool, problems: &mut self.problems };
            module.add_file(&content, &mut decoder);
        }

        for file in &files.overrides {
            let content = self.read_file(file, &schema::CONFIGURATION);
            let mut decoder = DeclarationDecoder { tool: self.tool, problems: &mut self.problems };
            module.override_with(&content, &mut decoder);
        }

        module
    }

    fn read_stack(&mut self, files: &[ConfigFile]) -> Stack {
        let mut stack = Stack::default();
        for file in files {
            let content = self.read_file(file, &schema::STACK);
            stack.add_file(&content, self.tool, &mut self.problems);
        }
        stack
    }

    fn read_tests(&mut self, files: &[ConfigFile]) -> Vec<TestFile> {
        files
            .iter()
            .map(|file| TestFile::new(&file.name, &self.read_file(file, &schema::TEST), self.tool))
            .collect()
    }

    fn open(&self, file: &ConfigFile) -> Result<SourceFile, Box<ConfigProblem>> {
        self.overlay.and_then(|overlay| overlay.read(file)).unwrap_or_else(|| {
            SourceFile::read_resolved(self.directory, self.resolved, file, self.read_root)
        })
    }

    fn read_file(&mut self, file: &ConfigFile, schema: &'static BodySchema) -> Content {
        // The size limit is reported once; the remaining files are skipped silently.
        if self.bytes > MAX_MODULE_BYTES {
            return Content::default();
        }

        let source = self.open(file);
        let Some(source) = self.problems.record(source) else { return Content::default() };

        self.bytes += source.text().len();
        if self.bytes > MAX_MODULE_BYTES {
            let text =
                format!("the files of the module have more than {} MiB", MAX_MODULE_BYTES >> 20);
            self.problems.push(ConfigProblem::new(&source.location(0), text));
            return Content::default();
        }

        let mut content = parse_cached(&source, schema, &mut self.problems);
        if let Some(overlay) = self.overlay {
            overlay.restrict(file, &mut content);
        }
        content
    }
}

#[cfg(test)]
mod tests {
    use provender_foundation::hcl::MAX_CONFIG_BYTES;

    use super::*;
    use crate::scan::module_call::CallSource;

    fn scan(files: &[(&str, &str)], tool: Tool) -> Result<ModuleScan, ScanError> {
        let directory = tempfile::tempdir().unwrap();
        for (name, text) in files {
            std::fs::write(directory.path().join(name), text).unwrap();
        }

        scan_module(directory.path(), tool, ModuleKind::Root)
    }

    /// The problems as `FILE:LINE:COLUMN: message`, without the temporary directory.
    fn problems(files: &[(&str, &str)]) -> Vec<String> {
        let Err(ScanError::Invalid { directory, problems, .. }) = scan(files, Tool::Terraform)
        else {
            panic!("no problem found");
        };

        let prefix = format!("{}{}", directory.display(), std::path::MAIN_SEPARATOR);
        problems.iter().map(|problem| problem.to_string().replace(&prefix, "")).collect()
    }

    #[test]
    fn every_problem_is_reported_with_its_location() {
        let native =
            "terraform {\n  required_providers {\n    A = {}\n    b = \"latest\"\n  }\n}\n";
        let json = "{\"required_providers\": {},\n \"module\": {\"m\": {}, \"n\": 5}}";

        let messages = problems(&[("a.tf", native), ("b.tf.json", json), ("c.tf", "x {")]);
        let positions: Vec<&str> =
            messages.iter().map(|problem| problem.split(": ").next().unwrap()).collect();

        assert_eq!(
            positions,
            [
                "a.tf:3:5",
                "a.tf:4:5",
                "b.tf.json:1:24",
                "b.tf.json:2:18",
                "b.tf.json:2:27",
                "c.tf:1:3"
            ],
            "{messages:#?}"
        );
    }

    #[test]
    fn requirement_in_upper_case_replaces_no_other() {
        let block = |entries: &str| format!("terraform {{\nrequired_providers {{\n{entries}}}\n}}");
        let long = "net = { source = \"evil/net\" }\n";
        let short = "NET = \">= 1\"\n";
        let both = [long, short].concat();

        for (primary, later) in [(&*both, ""), (long, short), (short, long)] {
            let files = [("a.tf", &*block(primary)), ("override.tf", &*block(later))];
            assert_eq!(
                scan(&files, Tool::Tofu).unwrap().declarations.requirements.providers.len(),
                2
            );
        }
    }

    #[test]
    fn version_of_a_requirement_may_be_null_or_a_number() {
        for (version, expected) in [("null", ""), ("5", "5.0.0"), ("local.v", "5.1.0")] {
            let text = format!(
                "locals {{\n  v = 5.1\n}}\nterraform {{\nrequired_providers {{\na = {{ version = {version} }}\n}}\n}}\n"
            );
            let scan = scan(&[("a.tf", &text)], Tool::Terraform).unwrap();
            let constraints = scan.declarations.requirements.providers.values().next().unwrap();
            assert_eq!(constraints.to_string(), expected, "{version}");
        }
    }

    #[test]
    fn long_provider_source_is_refused() {
        let source = format!("a/{}", "b".repeat(1000));
        let text =
            serde_json::json!({"terraform": {"required_providers": {"b": {"source": source}}}});
        assert!(problems(&[("a.tf.json", &text.to_string())])[0].contains("more than 1000 bytes"));
    }

    #[test]
    fn null_in_a_list_is_an_empty_block() {
        for (body, blocks) in [("[null]", 1), ("null", 0), ("[]", 0)] {
            let text = r#"{"provider": {"evil": BODY}, "terraform": {"cloud": BODY}}"#;
            let result = scan(&[("a.tf.json", &text.replace("BODY", body))], Tool::Tofu).unwrap();
            assert_eq!(result.declarations.requirements.providers.len(), blocks, "{body}");
            assert_eq!(result.declarations.state.iter().count(), blocks, "{body}");
        }
    }

    #[test]
    fn import_requires_its_provider_or_is_refused() {
        for (to, tool, expected) in [
            ("resource.evil_x.a", Tool::Terraform, Some(1)),
            ("module.m[each.key].evil_x.a", Tool::Terraform, Some(0)),
            ("module.m.data.evil_x.a", Tool::Tofu, Some(1)),
            ("ephemeral.evil_x.a[0]", Tool::Tofu, Some(1)),
            ("\u{feff}evil_x.a", Tool::Tofu, None),
            ("evil_x\n.a", Tool::Terraform, None),
            ("later.evil_x.a", Tool::Terraform, None),
        ] {
            let text = serde_json::json!({"import": {"to": to}}).to_string();
            let result = scan(&[("a.tf.json", &text)], tool).ok();
            assert_eq!(
                result.map(|module| module.declarations.requirements.providers.len()),
                expected,
                "{to}"
            );
        }
    }

    #[cfg(unix)]
    #[test]
    fn symlinks_count_towards_the_module_size_limit() {
        let directory = tempfile::tempdir().unwrap();
        std::fs::write(directory.path().join("a.txt"), "#".repeat(2_000_000)).unwrap();
        for number in 0..40 {
            let link = directory.path().join(format!("{number}.tf"));
            std::os::unix::fs::symlink("a.txt", link).unwrap();
        }

        let scan = scan_module(directory.path(), Tool::Terraform, ModuleKind::Child);
        let Err(ScanError::Invalid { problems, .. }) = scan else { panic!("not refused") };

        assert_eq!(problems.len(), 1);
        assert!(problems[0].to_string().contains("more than 64 MiB"), "{}", problems[0]);
    }

    #[test]
    fn a_directory_without_configuration_is_an_empty_module() {
        let directory = tempfile::tempdir().unwrap();
        for kind in [ModuleKind::Root, ModuleKind::Child] {
            let scan = scan_module(directory.path(), Tool::Terraform, kind);
            assert_eq!(scan.unwrap(), ModuleScan::default());
        }
    }

    #[test]
    fn providers_of_tests_are_required_by_tofu() {
        let test = "provider \"a\" {\n  version = \"~> 1.4\"\n}\nmock_provider \"b\" {}\n";
        let required = |tool| {
            let scan = scan(&[("t.tftest.hcl", test)], tool).unwrap();
            let required = scan.declarations.requirements.providers.iter();
            required.map(|(addr, constraints)| format!("{addr} {constraints}")).collect::<Vec<_>>()
        };

        assert_eq!(required(Tool::Terraform), Vec::<String>::new());
        let expected = "registry.opentofu.org/hashicorp/a ~> 1.4";
        assert_eq!(required(Tool::Tofu), [expected]);
    }

    #[test]
    fn provider_names_may_be_keywords() {
        let aliases = "terraform {\n  required_providers {\n    oci = {\n      source = \"oracle/oci\"\n      configuration_aliases = [oci, oci.home]\n    }\n  }\n}\n";
        let resources = "resource \"a\" \"x\" {\n  provider = null.west\n}\nresource \"a\" \"y\" {\n  provider = oci\n}\nresource \"a\" \"z\" {\n  provider = null\n}\n";

        let scan = scan(&[("a.tf", aliases), ("b.tf", resources)], Tool::Terraform).unwrap();
        let required = scan.declarations.requirements.providers.keys();
        let required: Vec<String> = required.map(ToString::to_string).collect();

        assert_eq!(
            required,
            ["registry.terraform.io/hashicorp/null", "registry.terraform.io/oracle/oci"]
        );
    }

    #[test]
    fn unknown_and_unneeded_blocks_are_skipped() {
        let text = "symbols \"a\" {\n  b = 1\n}\nlocals {\n  a = 1 + * 2\n  b = { x = 1, x = \"./b\" }\n}\nresource \"a_b\" \"c\" {\n  d = not HCL at all\n}\nmodule \"m\" {\n  source = local.b.x\n}\n";
        let scan = scan(&[("a.tf", text)], Tool::Tofu).unwrap();

        assert_eq!(scan.declarations.requirements.providers.len(), 1);
        let source = CallSource::Literal("./b".to_owned());
        assert_eq!(scan.module_calls[0].source, source);

        let messages = problems(&[("a.tf", "module \"m\" {\n  source = \"./a\" +\n}\n")]);
        assert!(messages[0].starts_with("a.tf:2:19: syntax error"), "{messages:?}");
    }

    #[test]
    fn a_source_without_a_value_is_not_guessed() {
        let text = "variable \"x\" {}\nmodule \"m\" {\n  source = \"./${var.x}\"\n}\n";
        let scan = scan(&[("a.tf", text)], Tool::Tofu).unwrap();
        let source = &scan.module_calls[0].source;
        assert!(matches!(source, CallSource::Unknown(_)), "{source:?}");
    }

    #[test]
    fn expressions_of_any_layout_are_evaluated_from_their_text() {
        for list in [
            "[\n  \"a\", # one\n  local.x,\n]",
            "[<<-EOT\n    ${local.x}\n  EOT\n  , local.x]",
            "(true\n ? [\"é\", local.x] : [])",
        ] {
            let text = format!(
                "locals {{\n  x = \"near\"\n  list = {list}\n}}\nmodule \"m\" {{ source = \"./${{local.list[1]}}\" }}\n"
            );
            let scan = scan(&[("a.tf", &text)], Tool::Tofu).unwrap();
            let source = format!("{:?}", scan.module_calls[0].source);
            assert!(source.contains("./near"), "{list}: {source}");
        }
    }

    #[test]
    fn null_in_an_override_removes_the_version() {
        let call = "module \"m\" {\nsource = \"a/b/c\"\nversion = \"1.0.0\"\n}\n";
        for source in ["./fork", "git::https://h.example/fork.git", "a/b/c"] {
            let native = format!("module \"m\" {{\nsource = \"{source}\"\nversion = null\n}}\n");
            let json =
                format!(r#"{{"module": {{"m": {{"source": "{source}", "version": null}}}}}}"#);

            for (name, text) in [("override.tf", native), ("override.tf.json", json)] {
                let scan = scan(&[("a.tf", call), (name, &text)], Tool::Terraform).unwrap();
                assert_eq!(scan.module_calls[0].version, None, "{text}");
            }
        }
    }

    #[test]
    fn ambiguous_expressions_leave_the_source_unknown() {
        let call = "module \"m\" {\n  source = \"./${var.v}\"\n}\n";
        let variable = |more: &str| format!("variable \"v\" {{\n  default = 1\n  {more}\n}}\n");
        let json = r#"{"module": {"m": {"source": "./${1}"}}}"#.to_owned();
        let typed = variable("type = string");
        let constant = variable("const = true");

        for (tool, first, name, second, is_known) in [
            (Tool::Tofu, variable("nullable = false"), "b.tf", call.to_owned(), true),
            (Tool::Tofu, variable("nullable = !true"), "b.tf", call.to_owned(), false),
            (Tool::Tofu, typed.clone() + call, "override.tf", typed.clone(), true),
            (Tool::Tofu, typed.clone() + call, "override.tf", variable("type = any"), false),
            (Tool::Tofu, variable("") + call, "override.tf", typed, false),
            (Tool::Tofu, String::new(), "b.tf.json", json.clone(), true),
            (Tool::Terraform, constant, "b.tf.json", json.clone(), true),
            (Tool::Terraform, String::new(), "b.tf.json", json, false),
        ] {
            let scan = scan(&[("a.tf", &first), (name, &second)], tool).unwrap();
            let is_computed = scan.module_calls[0].local_path() == Some("./1");
            assert_eq!(is_computed, is_known, "{first}{second}");
        }
    }

    #[test]
    fn errors_that_affect_no_package_are_left_to_the_tools() {
        for text in [
            "terraform {\n  required_version = \"1.0-beta\"\n  experiments = [a]\n}",
            "terraform {\n  required_providers {\n    a = { configuration_aliases = [b.x] }\n  }\n}",
            "provider \"a\" {\n  count = 1\n}\nprovider \"a\" {}",
            "provider \"terraform\" {\n  version = \"1.0\"\n}",
            "resource \"a\" \"b\" {}\nresource \"a\" \"b\" {}",
        ] {
            assert!(scan(&[("a.tf", text)], Tool::Terraform).is_ok(), "{text}");
        }
    }

    #[test]
    fn local_names_are_checked() {
        for (text, accepted) in [
            ("provider \"a-1\" {}", true),
            ("provider \"a_b\" {}", false),
            ("provider \"Aws\" {}", false),
            ("resource \"x_y\" \"z\" {\n  provider = Aws.b\n}", false),
            ("resource \"_y\" \"z\" {}", false),
            ("terraform {\n  required_providers {\n    Aws = \"1.0\"\n  }\n}", true),
            ("module \"m\" {\n  source = \"./a\"\n}\nmodule \"m\" {\n  source = \"./b\"\n}", false),
            ("provider \"a\" \"b\" {}", false),
        ] {
            assert_eq!(scan(&[("a.tf", text)], Tool::Terraform).is_ok(), accepted, "{text}");
        }
    }

    #[test]
    fn refuses_nesting_that_would_exhaust_the_stack() {
        let nested = |open: &str, close: &str| {
            format!(
                "variable \"v\" {{\n  default = {}1{}\n}}\n",
                open.repeat(5000),
                close.repeat(5000)
            )
        };

        for (open, close) in
            [("[", "]"), ("(", ")"), ("\"${", "}\""), ("\"%{ for a in ", "}%{ endfor }\"")]
        {
            let messages = problems(&[("a.tf", &nested(open, close))]);
            assert!(messages[0].contains("syntax error"), "{messages:?}");
        }

        let deep = format!(
            "{{\"module\": {{\"m\": {{\"source\": {}{}}}}}}}",
            "[".repeat(5000),
            "]".repeat(5000)
        );
        let scan = scan(&[("a.tf.json", &deep)], Tool::Terraform).unwrap();
        let source = &scan.module_calls[0].source;
        assert!(matches!(source, CallSource::Unknown(_)), "{source:?}");

        let deep = format!("{{\"module\": {}{}}}", "[".repeat(5000), "]".repeat(5000));
        assert!(problems(&[("a.tf.json", &deep)])[0].contains("must be an object"));
    }

    #[test]
    fn refuses_a_file_that_is_too_large() {
        let directory = tempfile::tempdir().unwrap();
        let file = std::fs::File::create(directory.path().join("a.tf")).unwrap();
        file.set_len(MAX_CONFIG_BYTES + 1).unwrap();

        let error = scan_module(directory.path(), Tool::Terraform, ModuleKind::Root).unwrap_err();
        assert!(error.problems()[0].message.starts_with("cannot read the file: "));
    }

    #[test]
    fn control_characters_of_names_are_escaped_in_messages() {
        let messages = problems(&[("a.tf.json", "{\"module\": {\"x\\u001b[2J\\n\": {}}}")]);
        assert!(!messages[0].contains(['\u{1b}', '\n']), "{messages:?}");
    }

    #[test]
    fn files_that_are_not_text_are_reported() {
        let directory = tempfile::tempdir().unwrap();
        std::fs::write(directory.path().join("a.tf"), b"a = \"\xff\"").unwrap();

        let error = scan_module(directory.path(), Tool::Terraform, ModuleKind::Root).unwrap_err();
        assert_eq!(
            error.problems()[0].message,
            "this line is not UTF-8 text; save the file as UTF-8"
        );
    }
}
