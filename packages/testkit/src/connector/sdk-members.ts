// The members that `@mqb/sdk` adds to the contract and that the suite reads. The SDK's own tests use this package, so it
// cannot import their types.

import type { EndpointDefinition, InputCapabilities, OpenContext } from "@mqb/core/plugin";

export interface ProbeResult {
  readonly check: string;
  readonly ok: boolean;
  readonly detail: string;
  readonly hint?: string;
}

type Probe = (config: unknown, context: OpenContext) => Promise<readonly ProbeResult[]>;

export function probeOf(definition: EndpointDefinition): Probe | undefined {
  const commands: { readonly probe?: Probe } | undefined = definition.commands;
  return commands?.probe;
}

export function isUntrusted(input: (InputCapabilities & { readonly untrusted?: boolean }) | undefined): boolean {
  return input?.untrusted === true;
}
