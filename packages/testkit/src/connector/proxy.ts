import { FaultProxy } from "../fault-proxy.ts";
import type { ConnectorLab } from "./lab.ts";
import type { SideConfigs } from "./types.ts";

/** Starts a proxy in front of the fixture's server. */
export function startProxy(lab: ConnectorLab): Promise<FaultProxy> {
  return FaultProxy.to(lab.tested.fixture.server!);
}

/** The target's configurations, routed through the proxy. */
export function via(lab: ConnectorLab, proxy: FaultProxy): SideConfigs {
  if (!lab.target.via) throw new TypeError("a fixture with a `server` must create targets with `via`");
  return lab.target.via(proxy.address);
}
