import type { BacklogProbe, Consumer, Diagnostic, OpenContext } from "@mqb/core/plugin";
import type { TlsConfig } from "@mqb/net";
import type { Checkpoint, CheckpointContext } from "@mqb/sdk";
import type { ProbeContext, ProbeResult } from "@mqb/sdk/commands";
import type { ValueConfig } from "../options/value-format.ts";

export interface ChangeSettings {
  readonly url: string;
  readonly username?: string;
  readonly password?: string;
  readonly tls?: TlsConfig;
  /** The table for `create_publication`, as configured. */
  readonly table: string;
  readonly publication: string;
  readonly slotName?: string;
  readonly createPublication: boolean;
  readonly sourceMetadata: boolean;
  readonly responseTimeoutMs?: number | null | undefined;
  readonly values?: ValueConfig;
}

/** A CDC source. The methods correspond to those of `EndpointDefinition`. */
export interface ChangeCapture {
  /** Reports problems under the option names of `sqlx`. Does no I/O. */
  check(settings: ChangeSettings): readonly Diagnostic[];
  open(settings: ChangeSettings, context: OpenContext): Promise<Consumer>;
  openBacklog(settings: ChangeSettings, context: OpenContext): Promise<BacklogProbe | undefined>;
  pin(settings: ChangeSettings, context: OpenContext): Promise<void>;
  checkpoint(settings: ChangeSettings, context: CheckpointContext): Checkpoint | undefined;
  probe(settings: ChangeSettings, context: ProbeContext): Promise<readonly ProbeResult[]>;
}
