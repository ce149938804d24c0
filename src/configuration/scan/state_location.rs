//! Where a root module has its state, according to its backend.

use provender_foundation::hcl::Constant;

use crate::scan::syntax::{Block, Content};

/// The location of a root module's state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum StateLocation {
    /// On this disk, in files that a `backend "local"` block may specify.
    Local { path: Option<String>, workspace_dir: Option<String> },
    /// The state is on this disk, but the path in the `backend "local"` block is not a literal.
    Unknown,
    /// In HCP Terraform, or in a service with the same API.
    Service(ServiceBackend),
    /// In another backend.
    Remote,
    /// In a `state_store`, which a provider implements.
    Store,
}

/// The blocks that select HCP Terraform, each with its `hostname` if that is a constant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ServiceBackend {
    Cloud { hostname: Option<String> },
    Remote { hostname: Option<String> },
}

impl StateLocation {
    /// `None` if the file has no `backend`, `cloud` or `state_store` block.
    pub(super) fn from_file(content: &Content) -> Option<Self> {
        let mut all = content.blocks("terraform").flat_map(|block| &block.content.blocks);
        let backend =
            all.find(|block| matches!(block.kind, "backend" | "cloud" | "state_store"))?;

        let hostname = backend.content.attribute("hostname").and_then(|host| host.value.to_text());
        let hostname = hostname.filter(|host| !host.is_empty());

        Some(match (backend.kind, backend.labels.first().map(String::as_str)) {
            ("backend", Some("local")) => Self::from_local_backend(backend),
            ("backend", Some("remote")) => Self::Service(ServiceBackend::Remote { hostname }),
            ("cloud", _) => Self::Service(ServiceBackend::Cloud { hostname }),
            ("state_store", _) => Self::Store,
            (_, _) => Self::Remote,
        })
    }

    fn from_local_backend(backend: &Block) -> Self {
        // Accept only plain strings as paths: `tofu` reads strings in JSON as templates, and
        // numbers have many spellings.
        let literal = |name| match backend.content.attribute(name).map(|attribute| &attribute.value)
        {
            None | Some(Constant::Null) => Some(None),
            Some(Constant::String(text)) if !text.contains("${") && !text.contains("%{") => {
                Some(Some(text.clone()))
            }
            Some(_) => None,
        };

        match (literal("path"), literal("workspace_dir")) {
            (Some(path), Some(workspace_dir)) => Self::Local { path, workspace_dir },
            (None, _) | (_, None) => Self::Unknown,
        }
    }
}
