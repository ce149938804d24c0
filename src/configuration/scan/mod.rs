//! Reads one module directory: its required providers and module calls (facts/modules 5).
//!
//! Only the directory itself is read; the caller follows the module calls. Sources are evaluated by
//! `configuration::eval`. Those that need other values are reported as unknown, never guessed.
//!
//! `scanner` runs the steps. `file_set` lists the files, `native` and `json` read the blocks that
//! `schema` selects, `module` merges them, and `requirements` collects the providers.
//! `parse_cache` chooses between the two, and saves `native` from parsing the same text again.
//! `interface` reads the inputs, outputs and providers of a module, and `call_usage` those that its
//! callers use.
//!
//! Untrusted modules are read as well. Attacks and their defences:
//! - *A configuration file too large to parse*: more than
//!   [`MAX_CONFIG_BYTES`](provender_foundation::hcl::MAX_CONFIG_BYTES) are refused, and
//!   expressions are kept only as text.
//! - *Nesting deep enough to exhaust the stack*: the HCL reader has its own limit and runs on a
//!   stack that is large enough for it. JSON is parsed level by level, only as deep as the known
//!   blocks, and values at most [`MAX_VALUE_DEPTH`](provender_foundation::hcl::MAX_VALUE_DEPTH)
//!   levels deep.
//! - *A pipe or device with the name of a configuration file*: only regular files are opened, also
//!   through links.
//! - *A link to a file outside the package*, to have it read: refused.
//! - *A link to a file outside the repository*, to have it sent or quoted: its requirements and
//!   literal sources count, but its other values are unknown, and problems do not quote it
//!   (promise 5).
//! - *Control characters in names*, to forge lines of output: escaped in messages.

mod call_usage;
mod declaration;
mod file_set;
mod generated_text;
mod interface;
mod json;
mod local_calls;
mod module;
mod module_call;
mod module_references;
mod native;
mod overlay;
mod parse_cache;
mod problem;
mod required_providers;
mod requirements;
mod scanner;
mod schema;
mod source_file;
mod state_location;
mod symbol_library;
mod syntax;
mod terragrunt_file;
mod tool_hints;
mod tool_versions;
mod unknown_block;

pub use call_usage::CallUsage;
pub(crate) use file_set::{DEFAULT_TEST_DIR, is_json, is_stack, is_stack_file};
pub use file_set::{ModuleKind, has_unread_tests, is_configuration_file, is_override_file};
pub(crate) use generated_text::GeneratedText;
pub use interface::{DeclaredValue, ModuleFiles, ModuleInterface};
pub(crate) use local_calls::LocalCalls;
pub use local_calls::literal_call_sources;
pub use module_call::{CallSource, ModuleCall};
pub(crate) use overlay::UnitOverlay;
pub use parse_cache::clear_parse_cache;
pub use problem::ScanError;
pub(crate) use problem::VALIDATE_HINT;
pub(crate) use problem::escape_for_message;
pub use requirements::{DeclaredProvider, Requirements};
pub(crate) use scanner::ParsedModule;
pub use scanner::{Declarations, ModuleScan, scan_module};
pub use state_location::{ServiceBackend, StateLocation};
pub(crate) use terragrunt_file::{Expressions, MemberBlock, TerragruntFile};
pub use tool_hints::find_unpaired_tofu_file;
pub(crate) use tool_hints::{find_tool_hints, read_state_location};
