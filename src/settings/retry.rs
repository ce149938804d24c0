//! Retry counts and timeouts from environment variables, with our defaults (facts/providers 1.20).

use std::time::Duration;

use crate::duration::parse_duration;
use crate::environment;
use crate::environment::Environment;

/// Retries and timeouts of requests.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RetrySettings {
    /// Retries of service discovery.
    pub discovery_retries: u32,
    /// Retries of a registry request.
    pub registry_retries: u32,
    /// Retries of a package download.
    pub package_retries: u32,
    /// The wait before the first retry.
    pub retry_delay: Duration,
    /// The total time that a registry request may take.
    pub registry_timeout: Duration,
    /// The time without any data after which a transfer is stopped.
    pub stall_timeout: Duration,
}

impl RetrySettings {
    /// Reads the variables. As in the tools, the `TF_*` variables accept only positive integers.
    pub fn from_environment(environment: &Environment) -> Self {
        let positive = |name, default| positive_integer(environment, name).unwrap_or(default);
        let seconds = |name, default| Duration::from_secs(positive(name, default).into());

        Self {
            // As in Terraform since 1.15.0, which accepts no other numbers (facts/providers 1.19).
            discovery_retries: positive(environment::TF_REGISTRY_DISCOVERY_RETRY, 3),
            registry_retries: positive(environment::TF_REGISTRY_DISCOVERY_RETRY, 2),
            package_retries: positive(environment::TF_PROVIDER_DOWNLOAD_RETRY, 3),
            registry_timeout: seconds(environment::TF_REGISTRY_CLIENT_TIMEOUT, 10),
            retry_delay: duration(environment, environment::PROVENDER_RETRY_DELAY)
                .unwrap_or(Duration::from_secs(1)),
            stall_timeout: duration(environment, environment::PROVENDER_STALL_TIMEOUT)
                .unwrap_or(Duration::from_secs(30)),
        }
    }
}

/// The name of a `PROVENDER_*` timeout whose value is not a duration above 0.
pub fn find_invalid_duration_variable(environment: &Environment) -> Option<&'static str> {
    let names = [environment::PROVENDER_RETRY_DELAY, environment::PROVENDER_STALL_TIMEOUT];
    names
        .into_iter()
        .find(|name| environment.non_empty(name).is_some() && duration(environment, name).is_none())
}

fn duration(environment: &Environment, name: &str) -> Option<Duration> {
    let text = environment.get(name)?;
    parse_duration(text.trim()).ok().filter(|timeout| !timeout.is_zero())
}

fn positive_integer(environment: &Environment, name: &str) -> Option<u32> {
    environment.get(name)?.trim().parse().ok().filter(|&number| number > 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_positive_integers_are_accepted() {
        let settings = |pairs: &[(&str, &str)]| {
            let pairs = pairs.iter().map(|&(name, value)| (name.to_owned(), value.to_owned()));
            RetrySettings::from_environment(&pairs.collect())
        };

        let default = settings(&[]);
        assert_eq!((default.discovery_retries, default.registry_retries), (3, 2));
        for text in ["0", "-1", "x", ""] {
            assert_eq!(settings(&[("TF_REGISTRY_DISCOVERY_RETRY", text)]), default, "{text}");
        }

        let configured = settings(&[("TF_REGISTRY_DISCOVERY_RETRY", "5")]);
        assert_eq!((configured.discovery_retries, configured.registry_retries), (5, 5));

        let slow = settings(&[("TF_REGISTRY_CLIENT_TIMEOUT", "30")]);
        assert_eq!(slow.registry_timeout, Duration::from_secs(30));

        assert_eq!(default.stall_timeout, Duration::from_secs(30));
        let short = settings(&[("PROVENDER_STALL_TIMEOUT", "1s")]);
        assert_eq!(short.stall_timeout, Duration::from_secs(1));
    }
}
