//! Module packages from buckets: an archive, or a directory of objects (facts/modules 4.5).
//!
//! Modules and registries of others name buckets, too. Attacks and answers:
//! - *An address that gets this machine's credentials, or a private package with their help*: who chose
//!   the address decides which credentials are used (see [`Login`]).
//! - *Credentials in the address, such as the name of a profile*: only count in the user's own modules.
//! - *Objects with the names of other files*: they are created like the files of archives.

use std::fs::File;

use futures_util::{StreamExt, TryStreamExt, stream};
use url::Url;

use crate::bucket::{ListedObject, ObjectAddress, Objects, SourceLogin};
use crate::config::{
    Environment, environment, home_dir, variables_of_aws_profile, variables_of_named_profile,
};
use crate::disk::{DiskError, RootedPath, on_blocking_pool};
use crate::failure::{Classify, Diagnostic, ExitCode};
use crate::hash::Sha256Digest;
use crate::http::{Access, Client, SpecifiedBy, place_of};
use crate::package::{ModuleArchiveError, ModuleLimits, ModuleTarget, digest_of_module};
use crate::registry::NamedModule;
use crate::source::ModuleFetchError;

/// How many objects of a directory are fetched at once.
const OBJECTS_AT_ONCE: usize = 16;

/// The object or directory that a source names.
#[derive(Debug)]
pub(super) struct ModuleBucket {
    objects: Objects,
    /// The server that would need a login, if this machine's own is withheld.
    withheld_from: Option<Url>,
}

/// The credentials for a request.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Login {
    /// Everything that the library finds, also at the servers that give credentials to a cloud's machines.
    Any,
    /// Those in the environment and in files, for the cloud to which they belong.
    Environment,
    /// Those that the source names.
    Source(SourceLogin),
    None,
}

impl ModuleBucket {
    /// Finds the bucket and the credentials for it. Makes no request.
    pub(super) fn open(
        module: &NamedModule,
        http: &Client,
        environment: &Environment,
    ) -> Result<Self, ModuleFetchError> {
        let source = &module.module;
        let url = Url::parse(source.url()).map_err(|_| ModuleFetchError::bad_url())?;
        let address = ObjectAddress::parse(&source.getter(), &url)?;
        // Everybody's buckets are on the hosts of Amazon and Google, so that naming these allows nothing.
        let server = address.bucket_url();
        let access = server.as_ref().map(|server| http.rules().access_to_bucket(module.by, server));
        let access = access.unwrap_or(Access::Public);
        let login = Login::choose(&address, module.by, access, environment);
        let variables = login.variables(environment)?;
        let by = match login {
            Login::Any | Login::Source(_) => SpecifiedBy::User,
            Login::Environment | Login::None => SpecifiedBy::Others,
        };
        let withheld_from = server.filter(|_| login == Login::None);
        let objects = Objects::open(address, &variables, &http.specified_by(by))?;
        Ok(Self { objects, withheld_from })
    }

    /// Writes the object to a file. Blocks while it writes.
    pub(super) async fn download(&self, to: &File, cap: u64) -> Result<(), ModuleFetchError> {
        self.objects.download(to, cap).await.map_err(|error| self.explained(error))
    }

    /// Writes all objects below the directory to the empty directory `dest`. Returns the digest in the
    /// `h1:` hash of the files, which takes the place of an archive's digest.
    pub(super) async fn get_directory(
        &self,
        dest: &RootedPath,
        limits: ModuleLimits,
    ) -> Result<Sha256Digest, ModuleFetchError> {
        let found = self.objects.list(limits.entries).await;
        let found = found.map_err(|error| self.explained(error))?;
        if found.is_empty() {
            let error = format!("`{}/` has no objects", self.objects.place());
            let hint = "for an archive without a known extension, add `?archive=zip` or another format to the module source";
            return Err(ExitCode::NotFound.error(error).hint(hint).into());
        }
        let mut target = ModuleTarget::new(dest, limits)?;
        // Before anything is downloaded.
        for object in &found {
            target.count_entry()?;
            target.add_bytes(object.size)?;
        }
        let files = found.into_iter().map(|object| Ok((create(&mut target, &object)?, object)));
        let files = stream::iter(files).map(|file| self.fill(file));
        files.buffer_unordered(OBJECTS_AT_ONCE).try_collect::<()>().await?;
        target.finish()?;
        let dir = dest.unchecked().to_path_buf();
        let digest = on_blocking_pool(move || digest_of_module(&dir)).await;
        Ok(digest.map_err(|error| error.exit_code().error(error.to_string()))?)
    }

    async fn fill(
        &self,
        file: Result<(Option<File>, ListedObject), ModuleArchiveError>,
    ) -> Result<(), ModuleFetchError> {
        let (Some(file), object) = file? else {
            return Ok(());
        };
        let done = self.objects.download_one(&object, &file).await;
        done.map_err(|error| self.explained(error))
    }

    fn explained(&self, error: DiskError) -> ModuleFetchError {
        let is_denied = error.exit_code() == ExitCode::Authentication;
        match self.withheld_from.as_ref().filter(|_| is_denied) {
            Some(server) => ModuleFetchError::withheld(server),
            None => error.into(),
        }
    }
}

/// Creates the file of an object. `None` for files that are left out.
fn create(
    target: &mut ModuleTarget<'_>,
    object: &ListedObject,
) -> Result<Option<File>, ModuleArchiveError> {
    Ok(target.open(object.name.as_bytes(), 0)?.map(|(_, file)| file))
}

impl Login {
    fn choose(
        address: &ObjectAddress,
        by: SpecifiedBy,
        access: Access,
        environment: &Environment,
    ) -> Self {
        match (access, by, &address.login) {
            (Access::Everything, SpecifiedBy::User, Some(login)) => Self::Source(login.clone()),
            (Access::Everything, _, _) => Self::Any,
            (Access::HostLogin, _, _) if has_login(address, environment) => Self::Environment,
            (Access::HostLogin | Access::Network | Access::Public, _, _) => Self::None,
        }
    }

    /// The variables in which the library looks for settings.
    fn variables(&self, environment: &Environment) -> Result<Vec<(String, String)>, Diagnostic> {
        let owned = |(name, value): (&str, &str)| (name.to_owned(), value.to_owned());
        let named = |name: &str, value: &str| owned((name, value));
        if matches!(self, Self::Any | Self::Environment) {
            let profile = variables_of_aws_profile(environment);
            let profile = profile.into_iter().map(|(name, value)| (name.to_owned(), value));
            return Ok(environment.iter().map(owned).chain(profile).collect());
        }
        let mut variables: Vec<_> = environment.iter().filter(is_of_server).map(owned).collect();
        match self {
            Self::Source(SourceLogin::Profile(profile)) => {
                let found = variables_of_named_profile(environment, profile);
                if !found.iter().any(|(name, _)| *name == environment::AWS_ACCESS_KEY_ID) {
                    return Err(without_key(profile));
                }
                variables.extend(found.into_iter().map(|(name, value)| (name.to_owned(), value)));
            }
            Self::Source(SourceLogin::Key { id, secret, token }) => {
                variables.push(named(environment::AWS_ACCESS_KEY_ID, id));
                variables.push(named(environment::AWS_SECRET_ACCESS_KEY, secret.expose()));
                let token = Some(token.expose()).filter(|token| !token.is_empty());
                variables.extend(token.map(|it| named(environment::AWS_SESSION_TOKEN, it)));
            }
            Self::Any | Self::Environment | Self::None => variables.extend([
                named("AWS_SKIP_SIGNATURE", "true"),
                named("GOOGLE_SKIP_SIGNATURE", "true"),
            ]),
        }
        Ok(variables)
    }
}

/// Whether a variable only says how a store is reached.
fn is_of_server((name, _): &(&str, &str)) -> bool {
    environment::AWS_ENDPOINTS.contains(name)
        || [environment::AWS_ALLOW_HTTP, environment::GOOGLE_BASE_URL].contains(name)
}

fn without_key(profile: &str) -> Diagnostic {
    let error = format!("the AWS profile `{profile}` does not exist, or has no access key");
    // The name comes from a configuration, so it must not be in a command.
    let hint = "for a profile with SSO or a role, remove `aws_profile` from the module source, and run `eval \"$(aws configure export-credentials --profile NAME --format env)\"`";
    ExitCode::Authentication.error(error).hint(hint)
}

/// Whether the environment or a file has credentials for the cloud or server of an address.
fn has_login(address: &ObjectAddress, environment: &Environment) -> bool {
    let has = |name: &&str| environment.non_empty(name).is_some();
    if address.is_of_google() {
        let usual = ".config/gcloud/application_default_credentials.json";
        return has(&environment::GOOGLE_OAUTH_ACCESS_TOKEN)
            || environment::GOOGLE_CREDENTIALS.iter().any(has)
            || home_dir(environment).is_some_and(|home| home.join(usual).is_file());
    }
    let profile = variables_of_aws_profile(environment);
    let own = environment::AWS_ENDPOINTS.iter().find_map(|name| environment.non_empty(name));
    let of_profile = || profile.iter().find(|(name, _)| *name == environment::AWS_ENDPOINT_URL);
    let chosen = own.or_else(|| Some(&*of_profile()?.1));
    let chosen = chosen.and_then(|server| place_of(&server.parse().ok()?));
    let is_home = address.own_server().is_none_or(|server| place_of(server) == chosen);
    let has_key = profile.iter().any(|(name, _)| *name == environment::AWS_ACCESS_KEY_ID);
    let names = [environment::AWS_ACCESS_KEY_ID, environment::AWS_WEB_IDENTITY_TOKEN_FILE];
    is_home && (has_key || names.iter().any(has))
}
