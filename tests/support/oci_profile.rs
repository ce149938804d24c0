//! How hosted OCI registries differ from the specification and from each other. Each is imitated
//! from the source that its profile names; none was reached.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::oci::{basic, oci_error, query_value};
use super::reply::Reply;
use super::request::Request;

/// The login that every profile accepts, as `NAME:PASSWORD`.
pub const LOGIN: &str = "robot:secret";

/// A token expires after this many requests, so that every longer run outlasts one.
const TOKEN_LIFETIME: usize = 12;

/// A hosted registry. All have a token server that grants no more than the requested scope.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OciProfile {
    /// Names one scope in each challenge, as Docker's registry 2.8.2 does.
    Distribution,
    /// Needs the action `metadata_read` to list tags (the scopes of Azure Container Registry).
    Azure,
    /// Responds to `HEAD` for a blob with 401 (aws/containers-roadmap#2671), and refuses a manifest
    /// without layers.
    EcrPublic,
    /// Grants nothing for a repository that does not exist, and creates it for a `push` scope
    /// (Quay's token endpoint).
    Quay,
    /// Grants nothing more than two levels below `GROUP/PROJECT` (the naming convention of GitLab's
    /// container registry).
    GitLab,
    /// Refuses the artifact types that its table lacks (`docs/supported-media-types.md` of GitLab's
    /// container registry), as on gitlab.com.
    GitLabWithFixedTypes,
    /// Deletes a manifest only after its tags (its error `GOOGLE_MANIFEST_DANGLING_TAG`), and refuses
    /// a manifest without layers.
    ArtifactRegistry,
}

/// The token server and the rules of a profile, in front of a plain registry.
pub(super) struct HostedService {
    profile: OciProfile,
    /// The URL of the token server.
    realm: String,
    tokens: BTreeMap<String, Token>,
    /// The repositories for which a client has asked to push.
    created: BTreeSet<String>,
}

struct Token {
    repository: String,
    actions: Vec<String>,
    uses: usize,
}

impl HostedService {
    pub(super) fn new(profile: OciProfile, realm: String) -> Self {
        Self { profile, realm, tokens: BTreeMap::new(), created: BTreeSet::new() }
    }

    pub(super) fn issue_token(&mut self, request: &Request) -> Reply {
        if request.header("authorization") != Some(&basic(LOGIN)) {
            return oci_error(401, "UNAUTHORIZED");
        }

        let scope = query_value(request, "scope").unwrap_or_default();
        let ["repository", repository, actions] = scope.split(':').collect::<Vec<_>>()[..] else {
            return oci_error(400, "INVALID_SCOPE");
        };
        if actions.contains("push") {
            self.created.insert(repository.to_owned());
        }

        let is_denied = (self.profile == OciProfile::Quay && !self.created.contains(repository))
            || (self.profile == OciProfile::GitLab && repository.split('/').count() > 4);
        let actions =
            if is_denied { Vec::new() } else { actions.split(',').map(Into::into).collect() };

        let name = format!("token-{}", self.tokens.len());
        let reply = Reply::json(&json!({ "token": name }));
        self.tokens.insert(name, Token { repository: repository.to_owned(), actions, uses: 0 });
        reply
    }

    /// The response if this service refuses a request for `repository`. `is_tagged_digest` says
    /// whether the request names a digest that a tag refers to.
    pub(super) fn refusal(
        &mut self,
        request: &Request,
        repository: &str,
        is_tagged_digest: bool,
    ) -> Option<Reply> {
        use OciProfile::{ArtifactRegistry, Azure, EcrPublic};

        let actions = match request.method.as_str() {
            "GET" if self.profile == Azure && request.path().ends_with("/tags/list") => {
                "metadata_read"
            }
            "GET" | "HEAD" => "pull",
            "DELETE" => "delete",
            _ => "pull,push",
        };
        let refuses_head = self.profile == EcrPublic && request.method == "HEAD";
        if refuses_head || !self.use_token(request, repository, actions) {
            let challenge = format!(
                "Bearer realm=\"{}\",scope=\"repository:{repository}:{actions}\"",
                self.realm
            );
            return Some(oci_error(401, "UNAUTHORIZED").header("WWW-Authenticate", &challenge));
        }

        if self.profile == ArtifactRegistry && request.method == "DELETE" && is_tagged_digest {
            return Some(oci_error(400, "GOOGLE_MANIFEST_DANGLING_TAG"));
        }

        let manifest: Value = serde_json::from_slice(&request.body).unwrap_or_default();
        if self.profile == OciProfile::GitLabWithFixedTypes
            && let Some(kind) = manifest["artifactType"].as_str()
        {
            let detail = format!("unknown media type: {kind}");
            let error = json!({ "code": "MANIFEST_INVALID", "message": "manifest invalid", "detail": detail });
            return Some(Reply::json(&json!({ "errors": [error] })).with_status(400));
        }

        let needs_layers = matches!(self.profile, ArtifactRegistry | EcrPublic);
        (needs_layers && manifest["layers"] == json!([]))
            .then(|| oci_error(400, "MANIFEST_INVALID"))
    }

    /// Counts a use of the request's token. Returns whether it is valid and grants all `actions`.
    fn use_token(&mut self, request: &Request, repository: &str, actions: &str) -> bool {
        let sent = request.header("authorization").and_then(|value| value.strip_prefix("Bearer "));
        let Some(token) = sent.and_then(|name| self.tokens.get_mut(name)) else { return false };
        token.uses += 1;

        token.uses <= TOKEN_LIFETIME
            && token.repository == repository
            && actions.split(',').all(|action| token.actions.iter().any(|own| own == action))
    }
}
