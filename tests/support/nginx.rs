//! Runs a real nginx, if installed, with a configuration that `provender` generated.

use std::fs;
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use super::process;
use super::tls::Authority;

/// A running nginx, which ends on drop.
pub struct Nginx {
    child: Child,
    log: PathBuf,
}

impl Nginx {
    /// Starts `program` with `include` in its `http` block, and waits until it listens on `port`.
    ///
    /// `/etc/nginx/mirror.pem` and `.key` in `include` are replaced by a certificate of the test CA
    /// for `names`. All files are written to `dir`.
    pub fn start(program: &Path, include: &str, names: &[String], port: u16, dir: &Path) -> Self {
        let (certificate, key) = Authority::shared().server_pem(names);
        let write = |name: &str, text: &str| {
            let path = dir.join(name);
            fs::write(&path, text).expect("the directory can be written");
            path
        };

        fs::create_dir_all(dir).expect("the directory can be made");
        let certificate = write("mirror.pem", &certificate);
        let key = write("mirror.key", &key);

        let include = include
            .replace("/etc/nginx/mirror.pem", &certificate.to_string_lossy())
            .replace("/etc/nginx/mirror.key", &key.to_string_lossy());
        write("included.conf", &include);

        let at = dir.display();
        let temporary: String = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
            .map(|kind| format!("  {kind}_temp_path {at}/temporary;\n"))
            .concat();
        let config = format!(
            "daemon off;\nmaster_process off;\npid {at}/pid;\nerror_log {at}/error.log;\nevents {{}}\nhttp {{\n  access_log {at}/access.log;\n{temporary}  include {at}/included.conf;\n}}\n"
        );
        let config = write("nginx.conf", &config);

        let log = dir.join("error.log");
        let child = Command::new(program)
            .arg("-c")
            .arg(config)
            .arg("-e")
            .arg(&log)
            .env_clear()
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn()
            .expect("nginx can be started");

        let mut nginx = Self { child, log };
        nginx.wait_for(port);
        nginx
    }

    fn wait_for(&mut self, port: u16) {
        while TcpStream::connect(("127.0.0.1", port)).is_err() {
            if let Ok(Some(status)) = self.child.try_wait() {
                panic!("nginx ended with {status}: {}", self.errors());
            }
            process::pause_polling();
        }
    }

    /// The text of the error log.
    pub fn errors(&self) -> String {
        fs::read_to_string(&self.log).unwrap_or_default()
    }
}

impl Drop for Nginx {
    fn drop(&mut self) {
        // nginx may have exited already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
