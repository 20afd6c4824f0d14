import { type Diagnostic, diagnosticOf, type MqbError } from "@mqb/sdk";
import { failedProbe, type ProbeContext, type ProbeResult } from "@mqb/sdk/commands";
import { invalidConfig } from "@mqb/sql/unstable";
import { type CaptureConfig, consumeOf } from "./config.ts";

/** Collects the results of checking the options of a CDC endpoint. */
export class OptionReport<Config extends CaptureConfig> {
  readonly diagnostics: Diagnostic[] = [];
  private readonly config: Config;

  constructor(config: Config) {
    this.config = config;
  }

  reject(field: string, error: MqbError): void {
    this.diagnostics.push(diagnosticOf([field], error));
  }

  /** Does nothing if `reason` is `undefined`. */
  invalid(field: string, reason: string | undefined, hint?: string): void {
    if (reason === undefined) return;
    this.reject(field, invalidConfig(`${field}: ${reason}`, hint === undefined ? {} : { hint }));
  }

  noEffect(field: string, message: string, hint = "remove it"): void {
    this.diagnostics.push({ level: "note", path: [field], code: "MQB_CONFIG_NO_EFFECT", message, hint });
  }

  /** Notes the options that the value of `consume` ignores. `streamOptions` are those that a snapshot does not use. */
  unused(streamOptions: readonly (keyof Config & string)[]): void {
    const consume = consumeOf(this.config);
    const fields: (keyof Config & string)[] =
      consume === "mirror" ? [] : ["refresh_interval_ms", "empty_target_on_recopy"];
    if (consume === "snapshot") fields.push(...streamOptions);
    for (const field of fields)
      if (this.config[field]) this.noEffect(field, `\`${field}\` has no effect with consume: ${consume}`);
  }
}

/** Collects the results of a probe. */
export class ProbeReport {
  readonly results: ProbeResult[] = [];
  private readonly signal: AbortSignal;

  constructor(signal: AbortSignal) {
    this.signal = signal;
  }

  add(result: ProbeResult): void {
    this.results.push(result);
  }

  /** Runs `work`, and reports its error as a failure of `check`. Rejects only if the probe was aborted. */
  async attempt(check: string, work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      this.signal.throwIfAborted();
      this.add(failedProbe(check, error));
    }
  }
}

/** The database's part of `probeCapture`. */
export interface CaptureProbe<Client> {
  readonly target: string;
  connect(): Promise<Client>;
  /** In Unix milliseconds. */
  serverTime(client: Client): Promise<number>;
  /** Checks the settings, the privileges and the tables. An error is reported as the check `readable`. */
  inspect(client: Client, report: ProbeReport): Promise<void>;
  close(client: Client): Promise<void>;
}

/** Implements `probe` of a CDC endpoint. */
export async function probeCapture<Client>(context: ProbeContext, probe: CaptureProbe<Client>): Promise<ProbeResult[]> {
  const report = new ProbeReport(context.signal);
  await report.attempt("reachable", async () => {
    const client = await probe.connect();
    try {
      await report.attempt("readable", async () => {
        const serverTime = Math.round(await probe.serverTime(client));
        report.add({ check: "reachable", ok: true, detail: `connected to ${probe.target}`, serverTime });
        await probe.inspect(client, report);
      });
    } finally {
      await probe.close(client);
    }
  });
  return report.results;
}
