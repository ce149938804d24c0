//! Drives headless Chromium over the `DevTools` protocol.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, ChildStdin, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;
use std::{env, fs, thread};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};

use provender_test_support::{TestContext, programs};

/// Only a browser that hangs takes this long.
const TIMEOUT: Duration = Duration::from_mins(2);

/// Chromium's sandbox does not start in a container, and its services are not on loopback.
const FLAGS: [&str; 8] = [
    "--headless",
    "--no-sandbox",
    "--disable-gpu",
    "--disable-dev-shm-usage",
    "--no-proxy-server",
    "--disable-background-networking",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost",
    "--remote-debugging-pipe",
];

/// A browser with one tab.
pub(super) struct Browser {
    process: Child,
    commands: ChildStdin,
    messages: Receiver<Value>,
    /// The tab's session; `None` while it is being created.
    session: Option<Value>,
    /// Whether a page has finished loading since the last navigation began.
    has_loaded: bool,
}

impl Browser {
    /// `None` if Chromium is not installed.
    pub(super) fn start(cx: &TestContext) -> Option<Self> {
        let chromium = programs::find("chromium")?;

        // Chromium reads commands from descriptor 3, and responds on 4.
        let script = r#"exec "$0" "$@" 3<&0 4>&1 </dev/null >/dev/null 2>&1"#;
        let mut command = cx.isolated_command("sh".as_ref(), ["-c", script]);
        command.arg(chromium).args(FLAGS);
        command.arg(format!("--user-data-dir={}", cx.path("browser").display()));
        let mut process = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();

        let (sender, messages) = channel();
        let output = BufReader::new(process.stdout.take().unwrap());
        thread::spawn(move || {
            let mut texts = output.split(0).map_while(Result::ok);
            texts.try_for_each(|text| sender.send(serde_json::from_slice(&text).unwrap()))
        });

        let commands = process.stdin.take().unwrap();
        let mut browser = Self { process, commands, messages, session: None, has_loaded: false };

        let tab = browser.call("Target.createTarget", &json!({ "url": "about:blank" }));
        let target = json!({ "targetId": tab["targetId"], "flatten": true });
        browser.session = Some(browser.call("Target.attachToTarget", &target)["sessionId"].take());
        browser.call("Page.enable", &json!({}));
        browser.call("Emulation.setFocusEmulationEnabled", &json!({ "enabled": true }));
        browser.resize(1280, 900);
        Some(browser)
    }

    pub(super) fn resize(&mut self, width: u32, height: u32) {
        let screen =
            json!({ "width": width, "height": height, "deviceScaleFactor": 1, "mobile": false });
        self.call("Emulation.setDeviceMetricsOverride", &screen);
    }

    pub(super) fn open(&mut self, url: &str) {
        self.navigate(&format!("location.href = {}", json!(url)));
    }

    /// Clicks the link or the button that `selector` finds, and waits for the next page.
    pub(super) fn follow(&mut self, selector: &str) {
        self.navigate(&format!("document.querySelector({}).click()", json!(selector)));
    }

    /// Presses the Back button, and waits for that page, which may come from a cache without loading.
    pub(super) fn go_back(&mut self) {
        self.evaluate("setTimeout(() => history.back())");
        loop {
            let event = self.receive();
            if event["method"] == "Page.frameNavigated" {
                let is_restored = event["params"]["type"] == "BackForwardCacheRestore";
                while !is_restored && self.receive()["method"] != "Page.loadEventFired" {}
                return;
            }
        }
    }

    /// Types into the element that has the focus.
    pub(super) fn type_text(&mut self, text: &str) {
        self.call("Input.insertText", &json!({ "text": text }));
    }

    pub(super) fn press_shift_tab(&mut self) {
        for kind in ["rawKeyDown", "keyUp"] {
            let key =
                json!({ "type": kind, "key": "Tab", "windowsVirtualKeyCode": 9, "modifiers": 8 });
            self.call("Input.dispatchKeyEvent", &key);
        }
    }

    /// The value of a JavaScript expression.
    pub(super) fn evaluate(&mut self, expression: &str) -> Value {
        let parameters = json!({ "expression": expression, "returnByValue": true });
        let mut result = self.call("Runtime.evaluate", &parameters);
        assert!(result.get("exceptionDetails").is_none(), "{expression}: {result}");
        result["result"]["value"].take()
    }

    /// The visible text of all elements that `selector` finds, separated by line feeds.
    pub(super) fn text(&mut self, selector: &str) -> String {
        let elements = format!("[...document.querySelectorAll({})]", json!(selector));
        let text =
            self.evaluate(&format!(r"{elements}.map(element => element.innerText).join('\n')"));
        text.as_str().unwrap().to_owned()
    }

    /// The edge or the size of an element in the window, such as `top` or `height`, in pixels.
    pub(super) fn measure(&mut self, selector: &str, property: &str) -> f64 {
        let element = format!("document.querySelector({})", json!(selector));
        self.evaluate(&format!("{element}.getBoundingClientRect().{property}")).as_f64().unwrap()
    }

    /// With `PROVENDER_SCREENSHOTS`, saves `NAME.png` there.
    pub(super) fn save_screenshot(&mut self, name: &str) {
        if let Ok(dir) = env::var("PROVENDER_SCREENSHOTS") {
            let image = self.call("Page.captureScreenshot", &json!({}));
            let bytes = STANDARD.decode(image["data"].as_str().unwrap()).unwrap();
            fs::write(format!("{dir}/{name}.png"), bytes).unwrap();
        }
    }

    fn navigate(&mut self, script: &str) {
        self.has_loaded = false;
        self.evaluate(&format!("window.isOldPage = true; {script}"));

        // The first event may still be that of the empty tab.
        loop {
            while !std::mem::take(&mut self.has_loaded) {
                self.receive();
            }
            if self.evaluate("!window.isOldPage && document.readyState == 'complete'") == true {
                return;
            }
        }
    }

    /// Sends a command, and waits for its result. Only one is pending, so all have the same id.
    fn call(&mut self, method: &str, parameters: &Value) -> Value {
        let mut command = json!({ "id": 1, "method": method, "params": parameters });
        if let Some(session) = &self.session {
            command["sessionId"] = session.clone();
        }
        write!(self.commands, "{command}\0").unwrap();

        loop {
            let mut message = self.receive();
            if message.get("id").is_some() {
                assert!(message.get("error").is_none(), "{command}: {message}");
                return message["result"].take();
            }
        }
    }

    fn receive(&mut self) -> Value {
        let message = self.messages.recv_timeout(TIMEOUT).expect("Chromium responds");
        self.has_loaded |= message["method"] == "Page.loadEventFired";
        message
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        // Closing also ends Chromium's helper processes, which write to the test's directory.
        let close = json!({ "id": 1, "method": "Browser.close" });
        let _may_have_exited = write!(self.commands, "{close}\0");
        while self.messages.recv_timeout(TIMEOUT).is_ok() {}

        let _may_have_exited = self.process.kill();
        let _status = self.process.wait();
    }
}
