//! The blocks and arguments of the language that this program needs, with their labels.

use crate::eval::JsonStringMode;

/// The parts of a body to read. Everything else is skipped, because this program does not need it
/// or a newer release of the tools has added it.
#[derive(Debug)]
pub(super) struct BodySchema {
    /// Arguments whose values are always needed.
    eager: NameFilter,
    /// Arguments that are only parsed if an expression refers to them.
    deferred: NameFilter,
    pub(super) blocks: &'static [BlockSchema],
    /// Block types that are known but not needed. If this is set, all others are unknown blocks.
    known_unused: Option<&'static [&'static str]>,
}

#[derive(Debug)]
enum NameFilter {
    All,
    Only(&'static [&'static str]),
}

/// A block type.
#[derive(Debug)]
pub(super) struct BlockSchema {
    pub(super) kind: &'static str,
    pub(super) labels: usize,
    /// Whether the block is also valid without a label.
    pub(super) is_label_optional: bool,
    pub(super) body: BodySchema,
    /// How the block's strings are read in the JSON syntax.
    pub(super) json: JsonStringMode,
}

impl NameFilter {
    fn contains(&self, name: &str) -> bool {
        match self {
            Self::All => true,
            Self::Only(names) => names.contains(&name),
        }
    }
}

impl BodySchema {
    pub(super) fn includes(&self, attribute: &str) -> bool {
        self.is_eager(attribute) || self.deferred.contains(attribute)
    }

    pub(super) fn is_eager(&self, attribute: &str) -> bool {
        self.eager.contains(attribute)
    }

    pub(super) fn block(&self, kind: &str) -> Option<&'static BlockSchema> {
        self.blocks.iter().find(|block| block.kind == kind)
    }

    /// Whether a block of a type that is not in [`Self::blocks`] may belong to a newer release.
    pub(super) fn is_unknown_block(&self, kind: &str) -> bool {
        self.known_unused.is_some_and(|known_unused| !known_unused.contains(&kind))
    }
}

const fn body(names: &'static [&'static str], blocks: &'static [BlockSchema]) -> BodySchema {
    BodySchema {
        eager: NameFilter::Only(names),
        deferred: NameFilter::Only(&[]),
        blocks,
        known_unused: None,
    }
}

/// The schema of a body whose `eager` arguments are always parsed, and whose `deferred` arguments
/// are parsed on demand.
const fn deferred(eager: &'static [&'static str], deferred: NameFilter) -> BodySchema {
    BodySchema { deferred, ..body(eager, &[]) }
}

const fn block(kind: &'static str, labels: usize, body: BodySchema) -> BlockSchema {
    BlockSchema { kind, labels, is_label_optional: false, body, json: JsonStringMode::Literal }
}

/// A block whose arguments are evaluated.
const fn evaluated(kind: &'static str, labels: usize, body: BodySchema) -> BlockSchema {
    BlockSchema { json: JsonStringMode::Templates, ..block(kind, labels, body) }
}

const fn ignored(kind: &'static str, labels: usize) -> BlockSchema {
    block(kind, labels, body(&[], &[]))
}

/// A body of which no block type is known.
const UNKNOWN: BodySchema = BodySchema { known_unused: Some(&[]), ..body(&[], &[]) };

/// A file of a symbol library, in which every block is unknown.
pub(super) static SYMBOL_FILE: BodySchema = UNKNOWN;

const REQUIRED_PROVIDERS: BlockSchema =
    evaluated("required_providers", 0, BodySchema { eager: NameFilter::All, ..UNKNOWN });

const TERRAFORM: BodySchema = BodySchema {
    known_unused: Some(&["provider_meta", "experiments", "language"]),
    ..body(&["required_version"], &[REQUIRED_PROVIDERS, BACKEND, CLOUD, STATE_STORE, ENCRYPTION])
};

const BACKEND: BlockSchema = block("backend", 1, body(&["path", "workspace_dir", "hostname"], &[]));
const CLOUD: BlockSchema = block("cloud", 0, body(&["hostname"], &[]));
const STATE_STORE: BlockSchema = ignored("state_store", 1);
const ENCRYPTION: BlockSchema = ignored("encryption", 0);

const COMPATIBLE_WITH: BlockSchema = block("compatible_with", 0, body(&["opentofu"], &[]));

/// A `provider` block. `for_each` is only read as a sign that the module is for OpenTofu.
const PROVIDER: BlockSchema =
    block("provider", 1, deferred(&["alias", "version"], NameFilter::Only(&["for_each"])));

const DATA: BlockSchema = block("data", 2, body(&["provider"], &[]));

const MODULE_ARGUMENTS: [&str; 2] = ["source", "version"];

const VARIABLE_ARGUMENTS: [&str; 4] = ["const", "nullable", "sensitive", "ephemeral"];

/// The `_` block of a module call, which sets variables that are named like meta-arguments, such as
/// `count`.
const ESCAPED: BlockSchema = evaluated("_", 0, deferred(&[], NameFilter::All));

const DOCUMENTED_VALUE: BodySchema =
    deferred(&["description", "sensitive", "deprecated"], NameFilter::Only(&["type", "default"]));

/// The `variable` and `output` blocks of a module.
pub(super) static INTERFACE: BodySchema = body(&[], INTERFACE_BLOCKS);

const INTERFACE_BLOCKS: &[BlockSchema] =
    &[block("variable", 1, DOCUMENTED_VALUE), block("output", 1, DOCUMENTED_VALUE)];

pub(super) static CONFIGURATION: BodySchema =
    BodySchema { known_unused: Some(&["output", "moved", "removed"]), ..body(&[], BLOCKS) };

const BLOCKS: &[BlockSchema] = &[
    block("terraform", 0, TERRAFORM),
    PROVIDER,
    block("resource", 2, body(&["provider"], &[])),
    DATA,
    block("ephemeral", 2, body(&["provider"], &[])),
    block("action", 2, body(&["provider"], &[])),
    evaluated(
        "module",
        1,
        BodySchema { blocks: &[ESCAPED], ..deferred(&MODULE_ARGUMENTS, NameFilter::All) },
    ),
    block("check", 1, body(&[], &[DATA])),
    block("import", 0, body(&["provider", "to"], &[])),
    block("variable", 1, deferred(&VARIABLE_ARGUMENTS, NameFilter::Only(&["type", "default"]))),
    evaluated("locals", 0, deferred(&[], NameFilter::All)),
    block("language", 0, body(&[], &[COMPATIBLE_WITH])),
    // This block is invalid outside a `terraform` block, and is only read to report that.
    ignored("required_providers", 0),
];

const UNIT_TERRAFORM: BodySchema = BodySchema {
    blocks: &[hook("before_hook"), hook("after_hook"), hook("error_hook"), EXTRA_ARGUMENTS],
    // In the JSON syntax, these arguments look like blocks.
    known_unused: Some(&[
        "include_in_copy",
        "mutable",
        "update_source_with_cas",
        "no_dot_terragrunt_cache",
    ]),
    ..deferred(
        &[],
        NameFilter::Only(&["source", "version", "copy_terraform_lock_file", "exclude_from_copy"]),
    )
};

const EXTRA_ARGUMENTS: BlockSchema =
    evaluated("extra_arguments", 1, deferred(&[], NameFilter::All));

const fn hook(kind: &'static str) -> BlockSchema {
    evaluated(
        kind,
        1,
        deferred(&[], NameFilter::Only(&["commands", "execute", "if", "working_dir"])),
    )
}

/// The arguments of a `unit` or `stack` block, and its `expansion`.
const ADDED_MEMBER: BodySchema = BodySchema {
    blocks: &[EXPANSION],
    known_unused: Some(&["autoinclude"]),
    ..deferred(
        &[],
        NameFilter::Only(&["source", "path", "no_dot_terragrunt_stack", "enabled", "values"]),
    )
};

const EXPANSION: BlockSchema =
    evaluated("expansion", 0, deferred(&[], NameFilter::Only(&["for_each", "count"])));

const STACK_MEMBER: BodySchema = BodySchema { blocks: &[EXPANSION, AUTOINCLUDE], ..ADDED_MEMBER };

/// The settings that a stack adds to a unit, or the members that it adds to a nested stack.
const AUTOINCLUDE: BlockSchema = evaluated(
    "autoinclude",
    0,
    BodySchema {
        blocks: &[
            evaluated("terraform", 0, UNIT_TERRAFORM),
            GENERATE,
            evaluated("unit", 1, ADDED_MEMBER),
            evaluated("stack", 1, ADDED_MEMBER),
        ],
        ..deferred(&[], NameFilter::All)
    },
);

const GENERATE: BlockSchema = evaluated("generate", 1, deferred(&[], NameFilter::All));

const VALUE: BlockSchema =
    block("value", 1, deferred(&["nullable"], NameFilter::Only(&["type", "default"])));

/// The blocks of Terragrunt that change no source, input or value.
pub(super) const UNUSED_TERRAGRUNT_BLOCKS: &[&str] =
    &["catalog", "dependencies", "engine", "errors", "feature", "outputs"];

/// A file of Terragrunt. Arguments outside of blocks are `inputs`, `generate` and a stack's values.
pub(super) static TERRAGRUNT: BodySchema = BodySchema {
    blocks: &[
        evaluated("locals", 0, deferred(&[], NameFilter::All)),
        evaluated("terraform", 0, UNIT_TERRAFORM),
        evaluated("remote_state", 0, deferred(&[], NameFilter::Only(&["generate"]))),
        GENERATE,
        evaluated("unit", 1, STACK_MEMBER),
        evaluated("stack", 1, STACK_MEMBER),
        evaluated("exclude", 0, deferred(&[], NameFilter::Only(&["if", "actions"]))),
        block("values", 0, BodySchema { blocks: &[VALUE], ..UNKNOWN }),
        evaluated(
            "dependency",
            1,
            deferred(&[], NameFilter::Only(&["config_path", "enabled", "skip_outputs"])),
        ),
        BlockSchema {
            is_label_optional: true,
            ..evaluated("include", 1, deferred(&[], NameFilter::Only(&["path", "merge_strategy"])))
        },
    ],
    known_unused: Some(UNUSED_TERRAGRUNT_BLOCKS),
    ..deferred(&[], NameFilter::All)
};

/// A file of a Terraform Stack.
pub(super) static STACK: BodySchema = body(
    &[],
    &[
        REQUIRED_PROVIDERS,
        block("component", 1, body(&MODULE_ARGUMENTS, &[])),
        block("stack", 1, body(&MODULE_ARGUMENTS, &[])),
        block("removed", 0, body(&MODULE_ARGUMENTS, &[])),
    ],
);

/// A test file. Only its modules and, for OpenTofu, its providers are needed.
pub(super) static TEST: BodySchema = body(
    &[],
    &[
        block(
            "run",
            1,
            body(
                &[],
                &[
                    block("module", 0, body(&MODULE_ARGUMENTS, &[])),
                    evaluated("variables", 0, deferred(&[], NameFilter::All)),
                ],
            ),
        ),
        PROVIDER,
    ],
);
