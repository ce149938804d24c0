//! Sends the `tracing` events of our crates to the printer.
//!
//! `warn!` is a warning. `info!` needs `-v` and `debug!` needs `-vv`; their lines start with the
//! label of the innermost span, which names the package that is being worked on. The server's
//! `info!` needs no `-v`, and its access log goes to stdout.

use std::error::Error;
use std::fmt;

use tracing::field::{Field, Visit};
use tracing::span::{Attributes, Id};
use tracing::{Event, Level, Subscriber};
use tracing_subscriber::filter::Targets;
use tracing_subscriber::layer::{Context, Layer, SubscriberExt};
use tracing_subscriber::registry::{LookupSpan, Registry};

use provender_foundation::diagnostic::{Diagnostic, NOTICE_TARGET, with_causes};
use provender_server::{ACCESS_LOG_TARGET, LOG_TARGET as SERVER_TARGET};

use crate::output::error_report::hint_texts;
use crate::output::printer::{Printer, Verbosity};

/// The start of the names of our crates, and so of the targets of their events.
const OWN_TARGETS: &str = "provender_";

struct PrinterLayer {
    printer: Printer,
}

/// The value of a span's only field.
struct SpanLabel(String);

/// The content of an event's only field, which is a message or a [`Diagnostic`].
#[derive(Default)]
struct EventText {
    text: String,
    hints: Vec<String>,
}

impl Visit for EventText {
    fn record_debug(&mut self, _: &Field, value: &dyn fmt::Debug) {
        self.text = format!("{value:?}");
    }

    fn record_error(&mut self, _: &Field, value: &(dyn Error + 'static)) {
        self.text = with_causes(value);
        if let Some(warning) = value.downcast_ref::<Diagnostic>() {
            self.hints = hint_texts(&[warning]);
        }
    }
}

impl<S: Subscriber + for<'a> LookupSpan<'a>> Layer<S> for PrinterLayer {
    fn on_new_span(&self, attributes: &Attributes<'_>, id: &Id, context: Context<'_, S>) {
        let mut label = String::new();
        attributes.record(&mut |_: &Field, value: &dyn fmt::Debug| label = format!("{value:?}"));

        if let Some(span) = context.span(id) {
            span.extensions_mut().insert(SpanLabel(label));
        }
    }

    fn on_event(&self, event: &Event<'_>, context: Context<'_, S>) {
        let mut content = EventText::default();
        event.record(&mut content);
        let EventText { mut text, hints } = content;

        if event.metadata().target() == ACCESS_LOG_TARGET {
            return self.printer.document(&(text + "\n"));
        }

        let level = *event.metadata().level();
        if event.metadata().target() == NOTICE_TARGET {
            return self.printer.notice(&text);
        }
        if level <= Level::WARN {
            // Omit the span's label, so that a warning that several packages cause is printed once.
            return self.printer.warning(&text, &hints);
        }
        if level == Level::INFO && event.metadata().target().starts_with(SERVER_TARGET) {
            return self.printer.note(&text);
        }

        if let Some(span) = context.event_span(event)
            && let Some(SpanLabel(label)) = span.extensions().get()
        {
            text = format!("{label}: {text}");
        }
        self.printer.detail(&text, level > Level::INFO);
    }
}

/// Sends the events of our crates to `printer`. A second call in the same process has no effect.
pub(crate) fn install_logger(printer: &Printer) {
    let level = match printer.verbosity() {
        Verbosity::Quiet | Verbosity::Normal => Level::WARN,
        Verbosity::Verbose => Level::INFO,
        Verbosity::Debug => Level::DEBUG,
    };

    // Pass only our own events. The HTTP crates log headers, which could leak tokens (promise 5).
    let own_events = Targets::new()
        .with_target(OWN_TARGETS, level)
        .with_target(ACCESS_LOG_TARGET, Level::INFO)
        .with_target(SERVER_TARGET, level.max(Level::INFO));

    let layer = PrinterLayer { printer: printer.clone() };
    let subscriber = Registry::default().with(layer).with(own_events);

    // This fails only if a subscriber is already installed.
    let _ = tracing::subscriber::set_global_default(subscriber);
}
