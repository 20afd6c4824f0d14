import type { Side } from "@mqb/core/plugin";
import { annotatedMembers } from "../fields/field.ts";
import { type EndpointComponent, type LintContext, settingOf } from "./context.ts";
import { problem, type RouteProblem, type Services } from "./lint.ts";

/** `x-mqb-listens` of a field: the endpoint listens on the address in it. */
interface ListenAnnotation {
  /** Applies only to this side. */
  readonly side?: Side;
  /** Applies only if this flag is set. */
  readonly when?: string;
  /** Does not apply if this flag is set. */
  readonly unless?: string;
  /** A regular expression for values that are remote URLs. */
  readonly except?: string;
  /** Endpoint types that use the same server can share an address. Default: the endpoint's name. */
  readonly server?: string;
  /** Endpoints of one server share an address when they differ in one of these. */
  readonly mustDiffer?: readonly string[];
}

interface Address {
  readonly host: string;
  readonly port: string;
  /** The route or service that listens, for messages. */
  readonly owner: string;
}

interface Listener extends Address {
  readonly route: string;
  readonly component: EndpointComponent;
  readonly field: string;
  readonly annotation: ListenAnnotation;
}

const ANY_HOST = ["0.0.0.0", "[::]", "::", "*", ""];

/** Reports endpoints that listen on the same address as another endpoint or a service of the host. */
export function listening(routes: readonly LintContext[], services: Services): RouteProblem[] {
  const listeners = routes.flatMap(({ name, endpoints }) =>
    endpoints.flatMap((component) => listenersOf(name, component)),
  );
  const serviceAddresses = Object.entries(services).flatMap(([name, address]) => addressOf(address, name));
  return listeners.flatMap((current, index) => {
    const service = serviceAddresses.find((address) => overlap(address, current));
    const listener = service ? undefined : listeners.slice(0, index).find((before) => collide(before, current));
    const other = service ?? listener;
    if (!other) return [];
    const { route, component, field, annotation } = current;
    const details = (annotation.mustDiffer ?? [])
      .map((name) => settingOf(component, name))
      .filter((value) => typeof value === "string");
    const canShare = details.length > 0 && listener !== undefined && serverOf(current) === serverOf(listener);
    const shared = canShare ? details : [];
    const [ownAddress, otherAddress] = [current, other].map(({ host, port: number }) =>
      [`${host}:${number}`, ...shared].join(" "),
    );
    const message = `${other.owner} already listens on ${otherAddress}${ownAddress === otherAddress ? "" : describeOverlap(other.host, ownAddress!)}`;
    const hint = canShare
      ? `change one of: ${[field, ...(annotation.mustDiffer ?? [])].join(", ")}`
      : "use another port";
    return [{ route, problem: problem("error", "MQB_LINT_PORT", [...component.path, field], message, hint) }];
  });
}

function describeOverlap(host: string, other: string): string {
  return `, which ${ANY_HOST.includes(host) ? "includes" : "is a part of"} ${other}`;
}

function listenersOf(route: string, component: EndpointComponent): Listener[] {
  return annotatedMembers(component.field, "listens").flatMap(([field, mark]): Listener[] => {
    const annotation = mark as ListenAnnotation;
    const address = settingOf(component, field);
    if (typeof address !== "string" || (annotation.side ?? component.side) !== component.side) return [];
    if (annotation.when !== undefined && settingOf(component, annotation.when) !== true) return [];
    if (annotation.unless !== undefined && settingOf(component, annotation.unless) === true) return [];
    if (annotation.except !== undefined && new RegExp(annotation.except, "i").test(address)) return [];
    return addressOf(address, `route "${route}"`).map((current) => ({
      ...current,
      route,
      component,
      field,
      annotation,
    }));
  });
}

/** Returns nothing for port 0, which selects a free port, and for an address without a port. */
function addressOf(address: string, owner: string): Address[] {
  const [, host, port] = /^(?:[a-z][a-z+.-]*:\/\/)?(\[[^\]]*\]|[^:/?#]*):(\d+)(?:[/?#]|$)/i.exec(address) ?? [];
  return port === undefined || port === "0" ? [] : [{ host: host!, port, owner }];
}

function overlap(a: Address, b: Address): boolean {
  return a.port === b.port && (a.host === b.host || ANY_HOST.includes(a.host) || ANY_HOST.includes(b.host));
}

function serverOf({ annotation, component }: Listener): string {
  return annotation.server ?? component.endpoint.type;
}

function collide(a: Listener, b: Listener): boolean {
  if (!overlap(a, b)) return false;
  const apart =
    serverOf(a) === serverOf(b) && a.host === b.host
      ? [a, b].flatMap(({ annotation }) => annotation.mustDiffer ?? [])
      : [];
  return apart.every((field) => (settingOf(a.component, field) ?? null) === (settingOf(b.component, field) ?? null));
}
