//! Random bytes for states and verifiers.

use provender_foundation::diagnostic::{Classification, Classify, ErrorKind};

/// The operating system's random number generator failed.
#[derive(Debug, thiserror::Error)]
#[error("cannot get random bytes from the operating system")]
pub struct RandomError(#[source] getrandom::Error);

impl Classify for RandomError {
    fn classify(&self) -> Classification {
        ErrorKind::Local.into()
    }
}

/// Bytes from the operating system's generator, suitable for secrets.
pub fn random_bytes<const N: usize>() -> Result<[u8; N], RandomError> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).map_err(RandomError)?;
    Ok(bytes)
}
