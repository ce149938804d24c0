//! The text output of `login`, `logout` and `auth`. It never has a token.

use provender_foundation::diagnostic::{UserDisplay as _, shell};
use provender_protocols::credentials::{HELPER_NAME, LoginExpiry};
use provender_protocols::login::{
    AuthStatus, HostStatus, InstalledHelper, LoginOutcome, LoginRenewal, LogoutOutcome,
};

use crate::output::{Lines, Printer, Report, Table};

impl Report for LoginOutcome {
    fn print_text(&self, printer: &Printer) {
        printer.sentences(login_lines(self));
    }
}

impl Report for LogoutOutcome {
    fn print_text(&self, printer: &Printer) {
        printer.sentences(logout_lines(self));
    }
}

impl Report for AuthStatus {
    fn print_text(&self, printer: &Printer) {
        printer.result(status_lines(&self.credentials));
    }
}

impl Report for InstalledHelper {
    fn print_text(&self, printer: &Printer) {
        printer.note(&format!("installed as `{}`", self.path.user_display()));

        if let Some(location) = &self.configured_in {
            printer.note(&format!("`{location}` uses it already"));
            return;
        }

        let file = self.config_file.as_ref().map(|file| format!(" (`{}`)", file.user_display()));
        printer.note(&format!("add this to the CLI configuration{}:", file.unwrap_or_default()));
        printer.output(format!("credentials_helper \"{HELPER_NAME}\" {{}}"));
    }
}

fn login_lines(outcome: &LoginOutcome) -> Lines {
    let account = outcome.account.as_ref().map_or_else(String::new, |name| format!(" as `{name}`"));
    let mut lines = Lines::from(format!(
        "logged in to `{}`{account}; the token is stored in {}",
        outcome.host, outcome.storage
    ));

    let Some(seconds) = outcome.expires_in else { return lines };
    let expiry = format!("it expires in {}", format_duration(seconds));
    let login = shell::literal("provender login").value(&outcome.host);

    lines.push(match outcome.renewal {
        LoginRenewal::Automatic => format!("{expiry}, and is renewed automatically"),
        LoginRenewal::NeedsHelper | LoginRenewal::Manual => {
            format!("{expiry}; to renew it, run {login}")
        }
    });

    // While the credentials file has the host, a login would store its token there again.
    if outcome.renewal == LoginRenewal::NeedsHelper {
        let logout = shell::literal("provender logout").value(&outcome.host);
        lines.push(format!(
            "to make the login last, run {logout} and `provender auth install-helper`, and log in again"
        ));
    }

    lines
}

fn logout_lines(outcome: &LogoutOutcome) -> Lines {
    let host = &outcome.host;
    let mut lines = Lines::from(match &outcome.removed_from {
        Some(storage) => {
            format!(
                "removed the token for `{host}` from {storage}; it remains valid until you revoke it on the host"
            )
        }
        None => format!("no token for `{host}` was stored"),
    });

    if let Some(source) = &outcome.remaining {
        lines.push(format!("{source} still provides a token for this host"));
    }

    lines
}

fn status_lines(statuses: &[HostStatus]) -> Lines {
    if statuses.is_empty() {
        return "no tokens found; to ask a credentials helper, name a host".into();
    }

    let has_expiry = statuses.iter().any(|status| status.expiry.is_some());
    let mut table = if has_expiry {
        Table::new(&["host", "token", "source", "expires", "renews"])
    } else {
        Table::new(&["host", "token", "source"])
    };

    for status in statuses {
        let source = match (&status.source, &status.failure) {
            (Some(source), _) => source.to_string(),
            (None, Some(failure)) => failure.to_string(),
            (None, None) => "-".to_owned(),
        };

        let mut row = vec![status.host.to_string(), token_state(status).to_owned(), source];
        if has_expiry {
            row.extend(expiry_cells(status.expiry));
        }
        table.add_row(row);
    }

    table.render()
}

fn expiry_cells(expiry: Option<LoginExpiry>) -> [String; 2] {
    let Some(expiry) = expiry else { return ["-".to_owned(), "no".to_owned()] };

    let expires = match expiry.seconds_left() {
        0 => "expired".to_owned(),
        seconds => format!("in {}", format_duration(seconds)),
    };
    [expires, if expiry.renews { "yes" } else { "no" }.to_owned()]
}

fn token_state(status: &HostStatus) -> &'static str {
    match (status.has_token, &status.source, &status.failure) {
        (true, _, _) => "yes",
        (false, Some(_), _) => "unusable",
        (false, None, Some(_)) => "unknown",
        (false, None, None) => "none",
    }
}

/// A time span in a suitable unit, rounded down.
fn format_duration(seconds: u64) -> String {
    let (count, unit) = match seconds {
        0..120 => (seconds, "second"),
        120..7200 => (seconds / 60, "minute"),
        7200..172_800 => (seconds / 3600, "hour"),
        172_800.. => (seconds / 86_400, "day"),
    };

    provender_packages::report::pluralize(usize::try_from(count).unwrap_or(usize::MAX), unit)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_use_a_suitable_unit() {
        for (seconds, expected) in [
            (1, "1 second"),
            (119, "119 seconds"),
            (3600, "60 minutes"),
            (7200, "2 hours"),
            (172_800, "2 days"),
        ] {
            assert_eq!(format_duration(seconds), expected);
        }
    }
}
