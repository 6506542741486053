//! The part of a service's registration that comes from its `connect` block.

use model::{AddressMode, Check, CheckType, MeshEndpoint, MeshProxy, Name, Nanos, ProxyRole};

use super::offer::Owned;

impl Owned<'_> {
    /// Returns the published port of the service's proxy.
    pub(super) fn mesh_endpoint(&self) -> Option<MeshEndpoint> {
        let proxy = MeshProxy::of(self.service)?;
        let (address, port) = self.address(&proxy.port_label()?, &AddressMode::Host.into(), "").ok()?;
        let services = proxy.identities().into_iter().map(Name::from).collect();
        Some(MeshEndpoint { address: address.into(), port, services })
    }

    /// Returns the check that the proxy listens. It does not probe the service, which may only call others.
    pub(super) fn proxy_check(&self) -> Option<Check> {
        let proxy = MeshProxy::of(self.service)?;
        let is_disabled =
            matches!(proxy.role, ProxyRole::Sidecar(sidecar) if sidecar.disable_default_tcp_check);
        Some(Check {
            name: "Connect Sidecar Listening".to_owned(),
            check_type: CheckType::Tcp.into(),
            port_label: proxy.port_label().filter(|_| !is_disabled)?,
            address_mode: AddressMode::Host.into(),
            interval: Nanos::from_secs(2),
            timeout: Nanos::from_secs(5),
            ..Check::default()
        })
    }
}
