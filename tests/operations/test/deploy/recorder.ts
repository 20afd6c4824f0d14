import { setTimeout as delay } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { eventually, type RunningProcess, runProcess, type TempDir } from "@mqb/testkit";

/** One scrape per second is replayed as one per minute. */
const TICK_MS = 1000;
const TIME_SCALE = 60;
const SCRAPE_TIMEOUT_MS = 3000;
const MQB = fileURLToPath(new URL("../../../../mqb", import.meta.url));

const HEADER = `# Recorded from real mqb processes and servers by tests/operations/test/deploy/alerts.nightly.test.ts. Do not edit.
# Time is scaled by ${TIME_SCALE}: each sample is one second of the recording, and *_age_seconds is multiplied accordingly.
# All other values are as scraped. Series that no rule reads are omitted.`;

/** A running mqb process. */
export interface Instance extends AsyncDisposable {
  readonly name: string;
  readonly process: RunningProcess;
  /** Resolves with `undefined` if the process does not respond. */
  scrape(): Promise<string | undefined>;
  /** Waits until the metrics have a matching line. */
  until(pattern: RegExp): Promise<unknown>;
}

export async function startInstance(name: string, routes: object, directory: TempDir): Promise<Instance> {
  const config = await directory.write(`${name}.json`, JSON.stringify({ routes }));
  const args = ["run", "-c", config, "--metrics-addr", "127.0.0.1:0"];
  const process = runProcess({ command: MQB, args, cwd: directory.path });
  const [url] = /http:\S+\/metrics/.exec(await process.line(/metrics at http/))!;
  const scrape = () =>
    fetch(url, { signal: AbortSignal.timeout(SCRAPE_TIMEOUT_MS) }).then(
      (response) => response.text(),
      () => undefined,
    );
  return {
    name,
    process,
    scrape,
    until: (pattern) => eventually(async () => pattern.test((await scrape()) ?? ""), `${pattern} in the metrics`),
    [Symbol.asyncDispose]: () => process[Symbol.asyncDispose](),
  };
}

/** Scrapes instances like Prometheus, and writes their series as a test file for `promtool test rules`. */
export class Recording {
  private readonly instances: readonly Instance[];
  private readonly names: ReadonlySet<string>;
  private readonly series = new Map<string, string[]>();
  private ticks = 0;

  /** @param rules The text of the rule file, which selects the metrics to keep. */
  constructor(instances: readonly Instance[], rules: string) {
    this.instances = instances;
    this.names = new Set(rules.match(/\w+/g));
  }

  /** Calls `action` and then scrapes, once per tick. */
  async record(ticks: number, action: () => unknown = () => {}): Promise<void> {
    for (const end = this.ticks + ticks; this.ticks < end; this.ticks++) {
      await Promise.all([action(), delay(TICK_MS)]);
      await Promise.all(this.instances.map((instance) => this.scrape(instance)));
    }
  }

  /**
   * Returns a test which expects that exactly these alerts, given as `name` or `name route`, have fired at some time.
   * Unless the list is empty, alerts with other names are ignored.
   */
  toTest(description: string, ruleFile: string, alerts: readonly string[]): string {
    const expected = alerts.map((alert) => alert.split(" "));
    const names = [...new Set(expected.map(([name]) => name))].join("|") || ".+";
    const labels = expected.map(([name, route]) => `alertname="${name}"${route ? `,route="${route}"` : ""}`);
    const valuesOf = (values: readonly string[]): string =>
      // Prometheus marks a series as stale when a scrape lacks it.
      Array.from({ length: this.ticks }, (_, i) => values[i] ?? (values[i - 1] ? "stale" : "_")).join(" ");
    return [
      HEADER,
      `# ${description}`,
      `rule_files: [${ruleFile}]`,
      "tests:",
      "  - interval: 1m",
      "    promql_expr_test:",
      `      - expr: max by (alertname, route) (max_over_time(ALERTS{alertstate="firing",alertname=~"${names}"}[1d]))`,
      `        eval_time: ${this.ticks - 1}m`,
      `        exp_samples:${labels.length === 0 ? " []" : ""}`,
      ...labels.map((one) => `          - { labels: '{${one}}', value: 1 }`),
      "    input_series:",
      ...Array.from(
        this.series,
        ([series, values]) => `      - series: ${series}\n        values: ${valuesOf(values)}`,
      ),
      "",
    ].join("\n");
  }

  private async scrape({ name: instance, scrape }: Instance): Promise<void> {
    const text = await scrape();
    for (const [, name, labels, value] of `up ${Number(text !== undefined)}\n${text ?? ""}`.matchAll(
      /^(\w+)(?:\{(.*)\})? (\S+)$/gm,
    )) {
      if (!this.names.has(name!)) continue;
      const key = `${name}{job="mqb",instance="${instance}"${labels ? `,${labels}` : ""}}`;
      const values = this.series.get(key) ?? [];
      const scaled = Number(value) * (name!.endsWith("_age_seconds") ? TIME_SCALE : 1);
      values[this.ticks] = String(Number(scaled.toFixed(3)));
      this.series.set(key, values);
    }
  }
}
