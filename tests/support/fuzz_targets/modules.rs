//! Untrusted input about modules: sources, constraints, registry responses, manifests, archives.

use std::fs;
use std::io::Write;

use flate2::Compression;
use flate2::write::GzEncoder;
use provender_configuration::lockfile::ModuleLock;
use provender_foundation::address::{ModuleSource, Tool};
use provender_foundation::archive::{
    ChecksumSource, ModuleChecksum, ModuleFormat, ModuleLimits, unpack_module,
};
use provender_foundation::fs::ConfinedPath;
use provender_foundation::version::{ModuleConstraints, ModuleVersion};
use provender_packages::module::ModulesManifest;
use provender_protocols::registry::{AvailableModuleVersions, ModuleDownloadResponse};

use super::errors::ok_or_render;

pub(super) mod seeds {
    //! Seeds from the vectors, and archives built here.

    use super::super::corpus::{files_ending, literal, vector_texts};

    pub(in super::super) fn module_source() -> Vec<Vec<u8>> {
        vector_texts(&["module-source.json"])
    }

    pub(in super::super) fn module_responses() -> Vec<Vec<u8>> {
        let odd = literal(&[
            r#"{"modules":[{"versions":[{"version":"1.0.0"},{"version":"v2"}]}]}"#,
            r#"{"location":"./module.zip","use_registry_credentials":false}"#,
            r#"{"Modules":[{"Key":"","Source":"","Dir":"."},{"Key":"a","Source":"./a","Dir":"a"}]}"#,
            "5f4dcc3b5aa765d61d8327deb882cf99  a.zip\nSHA256 (a.zip) = 00",
        ]);
        [odd, vector_texts(&["module-registry.json", "modules-manifest.json"])].concat()
    }

    pub(in super::super) fn module_lock() -> Vec<Vec<u8>> {
        let hash = "h1:47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=";
        let block = |key: &str, more: &str| {
            format!(
                "module \"{key}\" {{\n  source = \"git::https://h/a.git?ref=${{\"v1\"}}\"\n{more}  hash = \"{hash}\"\n}}\n"
            )
        };

        let commit = format!("  commit = \"{}\"\n", "0a".repeat(20));
        let archive =
            format!("  version = \"1.2.0\"\n  archive = \"sha256:{}\"\n", "0a".repeat(32));

        literal(&[
            &(block("vpc", &archive) + &block("vpc.inner", &commit)),
            &block("a", ""),
            &format!(
                "format = 2\npackage \"h/a/b/c\" {{\n{archive}  hash = \"{hash}\"\n  directory = \"top\"\n  module \"a\" {{}}\n  module \"b\" {{ subdirectory = \"*/b\" }}\n}}\n"
            ),
            "<<<<<<< HEAD\nmodule \"a\" {}\n=======\n>>>>>>> x\n",
        ])
    }

    pub(in super::super) fn module_archive() -> Vec<Vec<u8>> {
        let mut tar = tar_header("main.tf", 5, b'0');
        tar.extend_from_slice(b"terraform"[..5].as_ref());
        tar.resize(1024, 0);

        let link = tar_header("link", 0, b'2');
        let tars = [[tar.clone(), vec![0; 1024]].concat(), [tar, link, vec![0; 1024]].concat()];
        files_ending(".zip").into_iter().chain(tars).collect()
    }

    /// A tar header in the V7 format, which every reader supports.
    fn tar_header(name: &str, size: usize, kind: u8) -> Vec<u8> {
        let mut header = vec![0; 512];
        header[..name.len()].copy_from_slice(name.as_bytes());
        header[100..107].copy_from_slice(b"0000644");
        header[124..135].copy_from_slice(format!("{size:011o}").as_bytes());
        header[136..147].copy_from_slice(b"00000000000");
        header[156] = kind;
        header[157..160].copy_from_slice(b"../");

        header[148..156].copy_from_slice(b"        ");
        let sum: u32 = header.iter().map(|&byte| u32::from(byte)).sum();
        header[148..156].copy_from_slice(format!("{sum:06o}\0 ").as_bytes());
        header
    }
}

/// A module lock that parses survives a round trip.
pub(super) fn module_lock(input: &[u8]) {
    let text = String::from_utf8_lossy(input);
    let Some(lock) = ok_or_render(ModuleLock::parse(&text)) else {
        return;
    };

    let written = lock.render();
    let again = ModuleLock::parse(&written).expect("what was written is a module lock");
    assert_eq!(again, lock, "{written}");
    assert_eq!(again.render(), written);
}

/// A local or registry source that parses survives a round trip through its normalized form.
pub(super) fn module_source(input: &[u8]) {
    let text = String::from_utf8_lossy(input);
    for tool in [Tool::Terraform, Tool::Tofu] {
        if let Ok(source) = ModuleSource::parse(&text, tool) {
            let _ = source.redacted();
            let _ = source.directory();

            let again = ModuleSource::parse(&source.to_string(), tool);
            // As in the tools, a normalized remote source may parse to a different source.
            let is_remote = matches!(source, ModuleSource::Remote(_));
            assert!(is_remote || again.as_ref().ok() == Some(&source), "{source}");
        }

        let _ = ModuleSource::parse_versioned(&text, tool).map_err(|error| error.to_string());
    }

    let version = text.parse::<ModuleVersion>().ok();
    if let (Ok(constraints), Some(version)) = (text.parse::<ModuleConstraints>(), version) {
        let _ = constraints.allows(&version);
    }
}

/// Parses the input as registry responses, as `modules.json`, and as checksums.
pub(super) fn module_responses(input: &[u8]) {
    let _ = AvailableModuleVersions::parse(input).map_err(|error| error.to_string());
    let _ = ModuleDownloadResponse::parse(input).map_err(|error| error.to_string());

    for tool in [Tool::Terraform, Tool::Tofu] {
        if let Ok(manifest) = ModulesManifest::parse(input, tool) {
            let text = manifest.render();
            let again = ModulesManifest::parse(text.as_bytes(), tool).expect("our own file");
            assert_eq!(again.render(), text);
        }
    }

    let text = String::from_utf8_lossy(input);
    let _ = ChecksumSource::parse(&text).map_err(|error| error.to_string());
    let _ = ModuleChecksum::from_checksum_file(&text, "a.zip");
}

/// Unpacks the input in each format, and as a tar archive in a valid gzip stream. Nothing may be
/// written outside the destination.
pub(super) fn module_archive(input: &[u8]) {
    let mut gzip = GzEncoder::new(Vec::new(), Compression::fast());
    gzip.write_all(input).expect("memory takes everything");
    let gzip = gzip.finish().expect("memory takes everything");

    let limits = ModuleLimits { bytes: 1 << 20, entries: 100 };
    for (format, bytes) in [
        (ModuleFormat::Zip, input),
        (ModuleFormat::TarGz, &gzip),
        (ModuleFormat::TarGz, input),
        (ModuleFormat::TarBz2, input),
        (ModuleFormat::TarXz, input),
    ] {
        let directory = tempfile::tempdir().expect("a temporary directory can be made");
        let path = directory.path().join("archive");
        let destination = directory.path().join("place");
        fs::write(&path, bytes).expect("it can be filled");
        fs::create_dir(&destination).expect("it can be made");

        let _ =
            ok_or_render(unpack_module(&path, format, &ConfinedPath::new(&destination), limits));

        let names = fs::read_dir(directory.path()).expect("it is there");
        assert_eq!(names.count(), 2, "something beside the archive and its place");
    }
}
