#!/usr/bin/env python3
"""Runs `provender serve` with a size limit for a long time, and prints whether it stayed correct.

Clients install providers and modules from an upstream that has ten times as much as the limit. In each cycle the
upstream fails and returns, and the certificate and the tokens change. Everything is on loopback.
Needs Linux, python3 (3.11), openssl and gpg; for `--storage minio` also minio and curl. Exits with 1 if a check fails.
"""
import argparse
import collections
import contextlib
import dataclasses
import functools
import hashlib
import http.client
import http.server
import io
import json
import os
import pathlib
import random
import re
import secrets
import signal
import socket
import ssl
import statistics
import subprocess
import sys
import tempfile
import threading
import time
import urllib.parse
import zipfile
from concurrent.futures import ThreadPoolExecutor
from xml.etree import ElementTree

sys.dont_write_bytecode = True
from compare import mkregistry

PROVIDERS = 20
MODULES = 10
VERSIONS = [f"1.{minor}.0" for minor in range(10)]
OUTAGES = ["status 503", "closed connections", "no response"]
# How long after an outage a server may still take its upstream for down.
RECOVERY_SECONDS = 45
# Servers do not see each other's downloads. They have this long to correct the sum.
REPLICA_SECONDS = 5


class RequestFailed(Exception):
    pass


REQUEST_ERRORS = (RequestFailed, OSError, http.client.HTTPException)


def fetch(url, tls=None, token=None, pause=0):
    """The status and the body. Waits for `pause` seconds before it reads the body, as a slow client does."""
    parts = urllib.parse.urlsplit(url)
    if tls:
        connection = http.client.HTTPSConnection(parts.netloc, timeout=120, context=tls)
    else:
        connection = http.client.HTTPConnection(parts.netloc, timeout=120)

    with contextlib.closing(connection):
        target = parts._replace(scheme="", netloc="").geturl()
        connection.request("GET", target, headers={"Authorization": f"Bearer {token}"} if token else {})
        response = connection.getresponse()
        time.sleep(pause)
        return response.status, response.read()


def wait_until(condition, seconds=60):
    """The first true result of `condition`, or None."""
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        with contextlib.suppress(*REQUEST_ERRORS):
            if result := condition():
                return result
        time.sleep(0.3)
    return None


def start_process(cleanup, arguments, log, env):
    with open(log, "w") as output:
        process = subprocess.Popen(arguments, stdout=output, stderr=output, env=env, cwd=log.parent)

    cleanup.callback(process.wait)
    cleanup.callback(process.kill)
    return process


@dataclasses.dataclass(frozen=True)
class Package:
    kind: str  # `provider` or `module`
    address: str
    version: str
    size: int
    # The server packs a module anew, so for a module this is the digest of the file in the archive.
    sha256: str

    def matches(self, body):
        if self.kind == "module":
            try:
                body = zipfile.ZipFile(io.BytesIO(body)).read("payload")
            except (zipfile.BadZipFile, KeyError):
                return False
        return hashlib.sha256(body).hexdigest() == self.sha256


class RandomPayload:
    def __init__(self, kib):
        self.size = kib << 10

    def pieces(self, _mib, salt):
        generator = random.Random(salt)
        yield generator.randbytes(generator.randint(self.size // 2, self.size * 3 // 2))


class UpstreamRequest(http.server.SimpleHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        while self.server.outage == "no response":
            time.sleep(0.2)

        if self.server.outage == "status 503":
            self.send_error(503)
        elif self.server.outage:
            self.close_connection = True
        elif self.path.endswith("/download"):
            self.send_response(204)
            self.send_header("X-Terraform-Get", "./module.zip")
            self.end_headers()
        else:
            super().do_GET()

    def log_message(self, *_):
        pass


class Upstream(http.server.ThreadingHTTPServer):
    """A registry of signed providers and of modules."""

    request_queue_size = 128

    def __init__(self, directory, kib):
        super().__init__(("127.0.0.1", 0), functools.partial(UpstreamRequest, directory=directory / "www"))
        self.host = f"127.0.0.1:{self.server_port}"
        self.outage = None
        self.returned = float("-inf")

        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(directory / "server.pem", directory / "server.key")
        self.socket = tls.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)

        registry = mkregistry.Registry(directory, RandomPayload(kib))
        try:
            self.packages = [*self.publish_providers(registry), *self.publish_modules(registry)]
        finally:
            registry.signer.stop_agent()

        services = {"providers.v1": "/v1/providers/", "modules.v1": "/v1/modules/"}
        (registry.www / ".well-known/terraform.json").write_text(json.dumps(services))
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def publish_providers(self, registry):
        for number in range(PROVIDERS):
            registry.publish("acme", f"p{number}", VERSIONS, ["linux_amd64"], 1)
            for version in VERSIONS:
                [path] = (registry.www / f"files/acme/p{number}/{version}").glob("*.zip")
                address = f"{self.host}/acme/p{number}"
                yield Package("provider", address, version, path.stat().st_size, mkregistry.digest_of(path))

    def publish_modules(self, registry):
        for number in range(MODULES):
            base = registry.www / f"v1/modules/acme/m{number}/aws"
            for version in VERSIONS:
                [payload] = registry.payload.pieces(1, f"{number} {version}")
                path = base / version / "module.zip"
                path.parent.mkdir(parents=True)
                mkregistry.write_archive(path, "payload", [payload])

                address = f"{self.host}/acme/m{number}/aws"
                yield Package("module", address, version, path.stat().st_size, hashlib.sha256(payload).hexdigest())

            versions = [{"version": version} for version in VERSIONS]
            (base / "versions").write_text(json.dumps({"modules": [{"versions": versions}]}))

    def handle_error(self, *_):
        """Servers hang up during an outage."""


class Directory:
    servers = 1

    def __init__(self, work):
        self.root = work / "mirror"
        self.location = str(self.root)

    def read(self, path):
        with contextlib.suppress(FileNotFoundError):
            return (self.root / path).read_bytes()

    def sizes(self):
        return file_sizes(self.root)


def file_sizes(root):
    sizes = {}
    for parent, _, names in os.walk(root):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                sizes[f"{parent}/{name}"] = os.stat(f"{parent}/{name}").st_size
    return sizes


class Minio:
    """A bucket that this script can read without signing its requests."""

    servers = 2
    location = "s3://soak/mirror"

    def __init__(self, work, cleanup, env):
        with socket.create_server(("127.0.0.1", 0)) as probe:
            address = f"127.0.0.1:{probe.getsockname()[1]}"
        self.url = f"http://{address}/soak"

        password = secrets.token_hex(16)
        settings = dict(env, MINIO_ROOT_USER="soak", MINIO_ROOT_PASSWORD=password, MINIO_BROWSER="off", MINIO_UPDATE="off")
        start_process(cleanup, ["minio", "server", "--address", address, work / "minio"], work / "minio.log", settings)
        env.update(AWS_ENDPOINT_URL=f"http://{address}", AWS_REGION="us-east-1",
                   AWS_ACCESS_KEY_ID="soak", AWS_SECRET_ACCESS_KEY=password)

        def put(url, body):
            digest = hashlib.sha256(body.encode()).hexdigest()
            command = ["curl", "-fsX", "PUT", "--aws-sigv4", "aws:amz:us-east-1:s3", "-u", f"soak:{password}",
                       "-H", f"x-amz-content-sha256: {digest}", "-H", "content-type: application/json", "-d", body, url]
            return subprocess.run(command, env=env).returncode == 0

        statement = {"Effect": "Allow", "Principal": {"AWS": ["*"]}, "Action": ["s3:GetObject", "s3:ListBucket"],
                     "Resource": ["arn:aws:s3:::soak", "arn:aws:s3:::soak/*"]}
        policy = json.dumps({"Version": "2012-10-17", "Statement": [statement]})
        if not wait_until(lambda: put(self.url, "")) or not put(f"{self.url}?policy=", policy):
            sys.exit("cannot create the bucket")

    def read(self, path):
        status, body = fetch(f"{self.url}/mirror/{urllib.parse.quote(path)}")
        return body if status == 200 else None

    def sizes(self):
        listing = ElementTree.fromstring(fetch(f"{self.url}?list-type=2")[1])
        assert listing.findtext("{*}IsTruncated") == "false", "the bucket has too many objects"
        return {item.findtext("{*}Key"): int(item.findtext("{*}Size")) for item in listing.findall("{*}Contents")}


class Server:
    def __init__(self, cleanup, arguments, log, env):
        self.process = start_process(cleanup, arguments, log, env)
        self.memory = []
        self.open_files = []

        found = wait_until(lambda: re.search(r"at (https://127\.0\.0\.1:(\d+))", log.read_text()))
        if not found:
            sys.exit(f"the server does not start:\n{log.read_text()}")
        self.url = found[1]
        self.port = int(found[2])

    def sample(self):
        proc = pathlib.Path(f"/proc/{self.process.pid}")
        status = dict(line.split(":", 1) for line in (proc / "status").read_text().splitlines())
        self.memory.append(int(status["RssAnon"].split()[0]) / 1024)
        self.open_files.append(len(os.listdir(proc / "fd")))

    def certificate(self):
        return ssl.get_server_certificate(("127.0.0.1", self.port))


class Soak:
    def __init__(self, options, work, cleanup):
        self.options = options
        self.work = work
        self.stop = threading.Event()
        self.lock = threading.Lock()
        self.counts = collections.Counter()
        self.problems = collections.defaultdict(list)
        # The token of each running install, and the package and end time of each that may pull.
        self.installs = {}
        self.pulls = {}
        self.peak = 0

        for name in ("home", "tmp", "registry"):
            (work / name).mkdir()
        self.registry = work / "registry"
        mkregistry.make_certificates(self.registry)
        self.tls = ssl.create_default_context(cafile=self.registry / "ca.pem")
        self.env = {"PATH": os.environ["PATH"], "HOME": work / "home", "TMPDIR": work / "tmp",
                    "SSL_CERT_FILE": self.registry / "ca.pem", "PROVENDER_TOOL": "terraform"}

        self.upstream = Upstream(self.registry, options.kib)
        self.packages = self.upstream.packages
        self.limit = sum(package.size for package in self.packages) // 10
        self.storage = Minio(work, cleanup, self.env) if options.storage == "minio" else Directory(work)

        # No client asks for this one, so it is the least recently used.
        self.added = self.packages.pop(0)
        self.provender("mirror", f"{self.added.address}@{self.added.version}", "--platform", "linux_amd64",
                       "--to", self.storage.location).check_returncode()
        random.Random(0).shuffle(self.packages)

        self.token = secrets.token_hex(16)
        self.write_tokens(self.token)
        arguments = [options.provender, "serve", self.storage.location, "--listen", "127.0.0.1:0",
                     "--upstream", self.upstream.host, "--max-size", f"{self.limit}B", "--list-ttl", "1m",
                     "--tls-cert", self.registry / "server.pem", "--tls-key", self.registry / "server.key",
                     "--token-file", work / "tokens"]
        self.servers = [Server(cleanup, arguments, work / f"server-{number}.log", self.env)
                        for number in range(self.storage.servers)]

    def provender(self, *arguments):
        command = [self.options.provender, *arguments]
        return subprocess.run(command, env=self.env, cwd=self.work, capture_output=True, text=True, timeout=300)

    def count(self, name):
        with self.lock:
            self.counts[name] += 1

    def expect(self, check, condition, problem):
        if not condition:
            self.problems[check].append(f"{time.strftime('%T', time.gmtime())} {problem}")

    def is_stored(self, package):
        catalog = json.loads(self.storage.read(f"catalogs/{package.kind}s/{package.address}.json") or "{}")
        return any(entry["contents"][package.kind]["version"] == package.version for entry in catalog.get("entries", []))

    def get(self, url, token=None, pause=0):
        status, body = fetch(url, self.tls, token, pause)
        if status != 200:
            raise RequestFailed(f"{urllib.parse.urlsplit(url).path}: {status} {body[:120]}")
        return body

    def download(self, server, package, token, pause):
        """Requests the list, the metadata and, like the tools without a token, the package."""
        if package.kind == "provider":
            base = f"{server.url}/{package.address}"
            versions = json.loads(self.get(f"{base}/versions", token))["versions"]
            url = json.loads(self.get(f"{base}/{package.version}/download/linux/amd64", token))["download_url"]
        else:
            base = f"{server.url}/modules/{package.address}"
            versions = json.loads(self.get(f"{base}/versions", token))["modules"][0]["versions"]
            url = json.loads(self.get(f"{base}/{package.version}/download", token))["location"]

        if all(listed["version"] != package.version for listed in versions):
            raise RequestFailed(f"{package.address} does not list {package.version}")
        return self.get(url, pause=pause)

    def install(self, server, package, pause=0):
        key = object()
        began = time.monotonic()
        was_stored = self.is_stored(package)
        with self.lock:
            self.installs[key] = self.token
            if not was_stored:
                self.pulls[key] = (package, float("inf"))

        try:
            body = self.download(server, package, self.installs[key], pause)
        except REQUEST_ERRORS as error:
            self.count("failed")
            self.expect("stored", not (was_stored and self.is_stored(package)), repr(error))
            self.expect("pulls", self.upstream.outage or began < self.upstream.returned + RECOVERY_SECONDS, repr(error))
        else:
            self.count("hits" if was_stored else "pulls")
            if was_stored and self.upstream.outage:
                self.count("hits in outages")
            self.expect("bytes", package.matches(body), package)

        with self.lock:
            del self.installs[key]
            if not was_stored:
                self.pulls[key] = (package, time.monotonic())

    def run_client(self, number):
        """Three of four installs are of ten popular packages."""
        generator = random.Random(number)
        while not self.stop.wait(generator.uniform(0, 2 * self.options.pace)):
            packages = self.packages[:10] if generator.random() < 0.75 else self.packages
            self.install(generator.choice(self.servers), generator.choice(packages), generator.choice([0, 0, 0, 1]))

    def run_outages(self):
        cycle = self.options.cycle
        while not self.stop.wait(cycle / 3):
            self.upstream.outage = OUTAGES[self.counts["outages"] % len(OUTAGES)]
            self.count("outages")
            self.stop.wait(cycle / 6)

            self.upstream.returned = time.monotonic()
            self.upstream.outage = None
            self.stop.wait(cycle / 2)

    def write_tokens(self, *tokens):
        (self.work / "tokens.new").write_text("\n".join(tokens))
        (self.work / "tokens.new").replace(self.work / "tokens")

    def reload(self, is_loaded, problem):
        """Every other renewal leaves it to the servers to notice the new files."""
        for server in self.servers:
            if self.counts["renewals"] % 2 == 0:
                server.process.send_signal(signal.SIGHUP)
            self.expect("renewals", wait_until(lambda: is_loaded(server)), problem)

    def run_renewals(self):
        def status(server, token):
            return fetch(f"{server.url}/{self.added.address}/{self.added.version}/download/linux/amd64", self.tls, token)[0]

        while not self.stop.wait(self.options.cycle * 0.4):
            mkregistry.make_server_certificate(self.registry)
            certificate = (self.registry / "server.pem").read_text()
            self.reload(lambda server: server.certificate() == certificate, "the old certificate is still in use")

            old = self.token
            new = secrets.token_hex(16)
            self.write_tokens(old, new)
            self.reload(lambda server: status(server, new) == 200, "the new token is refused")

            with self.lock:
                self.token = new
            wait_until(lambda: old not in list(self.installs.values()), 300)
            self.write_tokens(new)
            self.reload(lambda server: status(server, old) == 401, "the old token still works")
            self.count("renewals")

    def disk_usage(self):
        """The bytes of packages, and of all other files."""
        sizes = self.storage.sizes() | file_sizes(self.work / "tmp")
        packages = sum(size for path, size in sizes.items() if re.search(r"/(terraform-provider-[^/]*|module)\.zip$", path))
        return packages, sum(sizes.values()) - packages

    def run_sampler(self):
        while not self.stop.wait(2):
            since = time.monotonic() - (REPLICA_SECONDS if len(self.servers) > 1 else 0)
            packages, others = self.disk_usage()
            with self.lock:
                self.pulls = {key: pull for key, pull in self.pulls.items() if pull[1] >= since}
                running = sum(package.size for package, _ in self.pulls.values())

            self.peak = max(self.peak, packages)
            self.expect("disk", packages <= self.limit + running, f"{packages} bytes of packages, {running} being pulled")
            # A module is downloaded, unpacked, packed and staged.
            self.expect("disk", others <= self.metadata_limit() + 4 * running, f"{others} bytes of other files")
            for server in self.servers:
                server.sample()

    def metadata_limit(self):
        """Catalogs and index files do not count towards the limit."""
        return len(self.packages) * 4096

    def run(self):
        # Fill the mirror, so that a short run evicts, too. The popular packages come last.
        for package in reversed(self.packages[:len(self.packages) // 8]):
            self.install(self.servers[0], package)

        tasks = [functools.partial(self.run_client, number) for number in range(self.options.clients)]
        tasks += [self.run_outages, self.run_renewals, self.run_sampler]
        with ThreadPoolExecutor(len(tasks)) as pool:
            futures = [pool.submit(task) for task in tasks]
            try:
                time.sleep(self.options.seconds)
            finally:
                self.stop.set()

        for future in futures:
            future.result()

    def check_end(self):
        for server in self.servers:
            missing = next(package for package in self.packages if not self.is_stored(package))
            pulled = wait_until(lambda: self.download(server, missing, self.token, 0), RECOVERY_SECONDS)
            self.expect("pulls", pulled, "a server does not pull after the last outage")

        self.expect("disk", wait_until(lambda: self.disk_usage()[0] <= self.limit, REPLICA_SECONDS), "above the limit at rest")
        self.expect("disk", self.peak > self.limit * 0.8, "the mirror was never full")
        self.expect("stored", self.counts["hits in outages"], "no request was made during an outage")
        self.expect("renewals", self.counts["renewals"], "nothing was renewed")
        self.expect("added", self.is_stored(self.added), "it was evicted")

        for server in self.servers:
            server.process.terminate()
            self.expect("verify", server.process.wait(120) == 0, "a server did not stop cleanly")
        verified = self.provender("mirror", "verify", "--mirror", self.storage.location)
        self.expect("verify", verified.returncode == 0, verified.stdout + verified.stderr)

    def check_level(self, check, series, slack):
        """Compares the median of the second quarter of the run with that of the last."""
        texts = []
        for samples in series:
            quarter = max(len(samples) // 4, 1)
            early = statistics.median(samples[quarter:2 * quarter])
            late = statistics.median(samples[-quarter:])
            self.expect(check, late <= early * 1.15 + slack, "it grows")
            texts.append(f"{early:.0f} -> {late:.0f} (peak {max(samples):.0f})")
        return ", ".join(texts)

    def report(self):
        counts = self.counts
        memory = self.check_level("memory", [server.memory for server in self.servers], 4)
        open_files = self.check_level("files", [server.open_files for server in self.servers], 16)
        checks = {
            "bytes": f"no wrong byte: {counts['hits'] + counts['pulls']} packages",
            "stored": f"no failed request for a stored package: {counts['hits']} installs, "
                      f"{counts['hits in outages']} of them during {counts['outages']} outages",
            "pulls": f"pulls fail only because of an outage: {counts['pulls']} succeeded, {counts['failed']} failed",
            "disk": f"disk within the limit plus running downloads: limit {self.limit >> 10} KiB, "
                    f"peak {self.peak >> 10} KiB, other files {self.disk_usage()[1] >> 10} KiB",
            "added": "the added package stays",
            "renewals": f"certificate and tokens change: {counts['renewals']} times",
            "memory": f"memory is level, in MiB: {memory}",
            "files": f"open files are level: {open_files}",
            "verify": "the mirror verifies",
        }

        for check, text in checks.items():
            print("FAIL" if self.problems[check] else "ok  ", text)
            for problem in self.problems[check][:5]:
                print("      ", problem)

        has_passed = not any(self.problems.values())
        print("verdict:", "passed" if has_passed else "FAILED")
        return has_passed


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("provender", type=os.path.abspath)
    parser.add_argument("--storage", choices=["directory", "minio"], default="directory", help="minio has two servers")
    parser.add_argument("--seconds", type=float, default=900)
    parser.add_argument("--clients", type=int, default=32)
    parser.add_argument("--pace", type=float, default=8, help="mean seconds between two installs of a client")
    parser.add_argument("--cycle", type=float, default=150, help="seconds from one outage to the next")
    parser.add_argument("--kib", type=int, default=256, help="mean size of a package")
    parser.add_argument("--keep", type=os.path.abspath, metavar="DIR", help="work in this new directory, and keep the logs")
    options = parser.parse_args()
    options.cycle = min(options.cycle, options.seconds)

    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with contextlib.ExitStack() as cleanup:
        work = pathlib.Path(options.keep or cleanup.enter_context(tempfile.TemporaryDirectory()))
        work.mkdir(parents=True, exist_ok=True)

        soak = Soak(options, work, cleanup)
        soak.run()
        soak.check_end()
        sys.exit(0 if soak.report() else 1)


main()
