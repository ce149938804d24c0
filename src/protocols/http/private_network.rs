//! Detects servers that are only reachable from here: this machine, private networks, link-local
//! addresses.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};

use ipnet::{IpNet, Ipv4Net, Ipv6Net};
use reqwest::dns::{Addrs, Name, Resolve, Resolving};
use tokio::net::lookup_host;
use url::{Host, Url};

/// The hosts on which the public registries keep their packages.
const PUBLIC_DOWNLOAD_HOSTS: [&str; 5] = [
    "codeload.github.com",
    "github.com",
    "objects.githubusercontent.com",
    "release-assets.githubusercontent.com",
    "releases.hashicorp.com",
];

/// The names of the metadata services of Amazon, Google and Tencent.
const METADATA_HOSTS: [&str; 6] = [
    "instance-data",
    "instance-data.ec2.internal",
    "metadata",
    "metadata.goog",
    "metadata.google.internal",
    "metadata.tencentyun.com",
];

/// Whether `url` is on a well-known download host, which counts as public even if it resolves to a
/// private address. No package author controls these names, and TLS verifies the server, so they
/// cannot lead to private files (promise 6).
pub(crate) fn is_public_download_url(url: &Url) -> bool {
    url.scheme() == "https"
        && url.port().is_none()
        && url.domain().is_some_and(|host| PUBLIC_DOWNLOAD_HOSTS.contains(&host))
}

/// The addresses of the host of `url`. Empty if it cannot be resolved.
pub async fn resolve_host(url: &Url) -> Vec<IpAddr> {
    match url.host() {
        Some(Host::Ipv4(address)) => vec![address.into()],
        Some(Host::Ipv6(address)) => vec![address.into()],
        // Treat `localhost` and its subdomains as loopback, because some programs resolve them
        // without DNS.
        Some(Host::Domain(name)) if is_localhost(name) => vec![Ipv4Addr::LOCALHOST.into()],
        Some(Host::Domain(name)) => {
            let resolved = lookup_host((name, 0)).await;
            resolved.map_or_else(
                |_| Vec::new(),
                |resolved| resolved.map(|address| address.ip()).collect(),
            )
        }
        None => Vec::new(),
    }
}

fn is_localhost(name: &str) -> bool {
    let name = name.trim_end_matches('.').to_ascii_lowercase();
    name == "localhost" || name.ends_with(".localhost")
}

/// IPv4 networks that are not public: those in IANA's special-purpose registry, and one address of
/// Azure.
const PRIVATE_V4: [Ipv4Net; 15] = [
    v4([0, 0, 0, 0], 8),        // this network
    v4([10, 0, 0, 0], 8),       // private
    v4([100, 64, 0, 0], 10),    // carrier-grade NAT
    v4([127, 0, 0, 0], 8),      // loopback
    v4([168, 63, 129, 16], 32), // Azure's service for its virtual machines
    v4([169, 254, 0, 0], 16),   // link-local
    v4([172, 16, 0, 0], 12),    // private
    v4([192, 0, 0, 0], 24),     // protocol assignments
    v4([192, 0, 2, 0], 24),     // documentation
    v4([192, 88, 99, 0], 24),   // 6to4 relays
    v4([192, 168, 0, 0], 16),   // private
    v4([198, 18, 0, 0], 15),    // benchmarking
    v4([198, 51, 100, 0], 24),  // documentation
    v4([203, 0, 113, 0], 24),   // documentation
    v4([224, 0, 0, 0], 3),      // multicast and reserved
];

/// All public IPv6 addresses, except those in [`PRIVATE_V6`].
const PUBLIC_V6: Ipv6Net = v6([0x2000, 0], 3);

const PRIVATE_V6: [Ipv6Net; 3] = [
    v6([0x2001, 0], 23),     // protocol assignments, Teredo
    v6([0x2001, 0xdb8], 32), // documentation
    v6([0x3fff, 0], 20),     // documentation
];

const fn v4([a, b, c, d]: [u8; 4], prefix: u8) -> Ipv4Net {
    Ipv4Net::new_assert(Ipv4Addr::new(a, b, c, d), prefix)
}

const fn v6([first, second]: [u16; 2], prefix: u8) -> Ipv6Net {
    Ipv6Net::new_assert(Ipv6Addr::new(first, second, 0, 0, 0, 0, 0, 0), prefix)
}

/// Whether `address` is in a range that is not public, or in this machine's subnet (/24 for IPv4,
/// /64 for IPv6). Sends no packets.
pub fn is_private_ip(address: &IpAddr) -> bool {
    let address = unwrap_embedded_ipv4(*address);
    let is_special = match address {
        IpAddr::V4(address) => PRIVATE_V4.iter().any(|network| network.contains(&address)),
        IpAddr::V6(address) => {
            !PUBLIC_V6.contains(&address)
                || PRIVATE_V6.iter().any(|network| network.contains(&address))
        }
    };

    is_special || local_address_for(address).is_ok_and(|local| is_same_subnet(local, address))
}

/// Whether `address` is where a cloud has a metadata service, which hands out the credentials of
/// this machine or container.
pub(crate) fn is_metadata_ip(address: &IpAddr) -> bool {
    const ALIBABA: Ipv4Addr = Ipv4Addr::new(100, 100, 100, 200);

    match unwrap_embedded_ipv4(*address) {
        IpAddr::V4(address) => address.is_link_local() || address == ALIBABA,
        // These are the prefixes of Amazon and of Google.
        IpAddr::V6(address) => {
            matches!(address.segments(), [0xfd00, 0xec2, ..] | [0xfd20, 0xce, ..])
        }
    }
}

/// Like [`is_metadata_ip`] for the host of `url`, without a lookup.
pub(crate) fn is_metadata_url(url: &Url) -> bool {
    // For a scheme such as `ssh`, the URL keeps its host as it was written.
    match url.host_str().map(Host::parse) {
        Some(Ok(Host::Ipv4(address))) => is_metadata_ip(&address.into()),
        Some(Ok(Host::Ipv6(address))) => is_metadata_ip(&address.into()),
        Some(Ok(Host::Domain(name))) => METADATA_HOSTS.contains(&name.trim_end_matches('.')),
        Some(Err(_)) | None => false,
    }
}

/// The IPv4 address inside an IPv4-mapped, NAT64 or 6to4 address. Other addresses are returned
/// unchanged.
fn unwrap_embedded_ipv4(address: IpAddr) -> IpAddr {
    let IpAddr::V6(v6) = address else {
        return address;
    };

    match v6.segments() {
        [0, 0, 0, 0, 0, 0xffff, high, low]
        | [0x64, 0xff9b, 0, 0, 0, 0, high, low]
        | [0x2002, high, low, ..] => {
            Ipv4Addr::from_bits(u32::from(high) << 16 | u32::from(low)).into()
        }
        _ => address,
    }
}

/// The address of this machine that `address` would see. Connecting a UDP socket sends nothing.
fn local_address_for(address: IpAddr) -> std::io::Result<IpAddr> {
    let any: IpAddr = match address {
        IpAddr::V4(_) => Ipv4Addr::UNSPECIFIED.into(),
        IpAddr::V6(_) => Ipv6Addr::UNSPECIFIED.into(),
    };

    let socket = UdpSocket::bind((any, 0))?;
    socket.connect((address, 443))?;
    Ok(socket.local_addr()?.ip())
}

/// Whether `address` is this machine, which has the address `local`, or is in the same small
/// network.
fn is_same_subnet(local: IpAddr, address: IpAddr) -> bool {
    IpNet::new_assert(local, if local.is_ipv4() { 24 } else { 64 }).contains(&address)
}

/// Resolves names, but fails if any address is not public. So a name cannot resolve to another
/// address after it was checked.
#[derive(Debug)]
pub(crate) struct PublicResolver;

impl Resolve for PublicResolver {
    fn resolve(&self, name: Name) -> Resolving {
        Box::pin(async move {
            let resolved: Vec<SocketAddr> = lookup_host((name.as_str(), 0)).await?.collect();
            if resolved.iter().any(|address| is_private_ip(&address.ip())) {
                return Err("the name resolves to a private address".into());
            }
            Ok(Box::new(resolved.into_iter()) as Addrs)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn loopback_and_private_networks_are_private() {
        for (url, expected) in [
            ("https://127.0.0.1/", true),
            ("https://0x7f.1/", true),
            ("https://2130706433/", true),
            ("https://localhost/", true),
            ("https://a.LOCALHOST./", true),
            ("https://192.0.0.8/", true),
            ("https://10.1.2.3:8443/", true),
            ("https://172.31.0.1/", true),
            ("https://192.168.0.1/", true),
            ("http://169.254.169.254/latest", true),
            ("https://100.64.0.1/", true),
            ("https://0.0.0.0/", true),
            ("https://[::1]/", true),
            ("https://[::]/", true),
            ("https://[::ffff:10.0.0.1]/", true),
            ("https://[64:ff9b::a00:1]/", true),
            ("https://[2002:a00:1::]/", true),
            ("https://[::ffff:0:a00:1]/", true),
            ("https://[64:ff9b:1::1]/", true),
            ("https://[100::1]/", true),
            ("https://[2001::1]/", true),
            ("https://[2001:db8::1]/", true),
            ("https://[3fff::1]/", true),
            ("https://192.0.2.1/", true),
            ("https://198.51.100.1/", true),
            ("https://203.0.113.1/", true),
            ("https://168.63.129.16/", true),
            ("https://255.255.255.255/", true),
            ("https://[fd00::1]/", true),
            ("https://[fe80::1]/", true),
            ("ssh://git@0x7f.1/x", true),
            ("https://93.184.215.14/", false),
            ("https://100.128.0.1/", false),
            ("https://168.63.129.17/", false),
            ("https://223.255.255.1/", false),
            ("https://[::ffff:93.184.215.14]/", false),
            ("https://[64:ff9b::5db8:d70e]/", false),
            ("https://[2001:4860:4860::8888]/", false),
            ("https://[2606:2800:21f::1]/", false),
            ("https://no-such-host.invalid/", false),
        ] {
            let resolved = resolve_host(&url.parse().unwrap()).await;
            assert_eq!(resolved.iter().any(is_private_ip), expected, "{url}");
        }
    }

    #[test]
    fn public_download_urls_have_an_exact_host_https_and_its_port() {
        for (url, expected) in [
            ("https://releases.hashicorp.com/a.zip", true),
            ("https://GitHub.com:443/acme/net", true),
            ("https://github.com:8443/", false),
            ("http://github.com/", false),
            ("http://github.com:443/", false),
            ("ssh://git@github.com/acme/net", false),
            ("https://github.com./", false),
            ("https://api.github.com/", false),
            ("https://github.com.example.test/", false),
            ("https://github.com@example.test/", false),
        ] {
            assert_eq!(is_public_download_url(&url.parse().unwrap()), expected, "{url}");
        }
    }

    #[test]
    fn metadata_services_are_known_in_every_spelling() {
        for (url, expected) in [
            ("http://169.254.169.254/", true),
            ("ssh://git@0xa9fea9fe/a", true),
            ("http://[fd00:ec2::254]/", true),
            ("https://METADATA:8080/", true),
            ("ssh://git@%6detadata.google.internal./a", true),
            ("http://instance-data/", true),
            ("https://metadata.example.com/", false),
            ("https://10.0.0.1/", false),
        ] {
            assert_eq!(is_metadata_url(&url.parse().unwrap()), expected, "{url}");
        }
    }

    #[test]
    fn local_subnet_is_private_even_with_public_addresses() {
        for (local, address, expected) in [
            ("5.9.1.10", "5.9.1.10", true),
            ("5.9.1.10", "5.9.1.77", true),
            ("5.9.1.10", "5.9.2.10", false),
            ("2a01:4f8:1:2::5", "2a01:4f8:1:2::77", true),
            ("2a01:4f8:1:2::5", "2a01:4f8:1:3::5", false),
        ] {
            let is_same_subnet = is_same_subnet(local.parse().unwrap(), address.parse().unwrap());
            assert_eq!(is_same_subnet, expected, "{local} {address}");
        }

        let local = local_address_for(Ipv4Addr::LOCALHOST.into());
        assert_eq!(local.unwrap(), Ipv4Addr::LOCALHOST);
    }
}
