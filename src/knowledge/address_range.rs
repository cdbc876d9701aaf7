//! Ranges of IP addresses in CIDR notation.

use ipnet::IpNet;

/// The standard library reads the address, because it refuses leading zeros as Kubernetes does.
pub(crate) fn parse_range(text: &str) -> Option<IpNet> {
    let (address, prefix) = text.split_once('/')?;
    IpNet::new(address.parse().ok()?, prefix.parse().ok()?).ok()
}

/// Whether a range is larger than one organization's network. A test for `/0` alone would accept the pair `0.0.0.0/1`
/// and `128.0.0.0/1`.
pub(crate) fn covers_much_of_the_internet(range: IpNet) -> bool {
    match range {
        IpNet::V4(_) => range.prefix_len() < 8,
        IpNet::V6(own) if own.addr().is_unique_local() => range.prefix_len() < 7,
        IpNet::V6(_) => range.prefix_len() < 16,
    }
}
