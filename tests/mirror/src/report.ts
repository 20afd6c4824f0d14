import type { Finding, RunResult } from "./fuzz-run.ts";

const MAX_STOPPED_SHARE = 0.05;

const count = (results: readonly RunResult[], kind: Finding["kind"]): number =>
  results.filter(({ findings }) => findings.some((finding) => finding.kind === kind)).length;

const isStop = ({ kind }: Finding): boolean => kind === "stopped" || kind === "expected stop";

const share = (runs: number, total: number): string => `${runs} (${((100 * runs) / Math.max(1, total)).toFixed(1)} %)`;

/** A campaign fails on any finding other than a stop, or if 5 % of its runs stop unexpectedly. */
export function hasFailed(results: readonly RunResult[]): boolean {
  const hasFault = results.some(({ findings }) => !findings.every(isStop));
  return hasFault || count(results, "stopped") >= MAX_STOPPED_SHARE * results.length;
}

/** The command that repeats a run, and its findings. */
export function describeRun({ seed, source, target, mode, findings }: RunResult): string {
  const command = `pnpm test:mirror --seed ${seed} --source ${source} --target ${target}${mode ? ` --mode ${mode}` : ""}`;
  const lines = new Set(findings.map(({ kind, detail }) => `  ${kind}: ${detail}`));
  const isExpected = findings.every(({ kind }) => kind === "expected stop");
  const result = isExpected ? (findings[0]?.kind ?? "equal") : "NOT OK";
  return [`${result}: ${command}`, ...lines].join("\n");
}

/** Markdown tables with the number of runs that had each kind of finding, and each cause of a stop. */
export function summarize(results: readonly RunResult[]): string {
  const pairOf = ({ source, target }: RunResult): string => `${source} → ${target}`;
  const row = (label: string, runs: readonly RunResult[]): (string | number)[] => {
    const unstorable = runs.filter(({ hasUnstorableValue }) => hasUnstorableValue);
    const stops = (["expected stop", "stopped"] as const).map((kind) => share(count(runs, kind), runs.length));
    const faults = (["difference", "leak", "needless copy", "error"] as const).map((kind) => count(runs, kind));
    return [label, runs.length, ...faults, ...stops, `${count(unstorable, "stopped")} of ${unstorable.length}`];
  };
  const header = [
    "pair",
    "runs",
    "silent differences",
    "leaks",
    "needless copies",
    "errors",
    "expected stops",
    "stopped",
    "stopped with an unstorable value",
  ];
  const pairs = [...new Set(results.map(pairOf))].sort();
  const rows = pairs.map((pair) =>
    row(
      pair,
      results.filter((result) => pairOf(result) === pair),
    ),
  );
  const byPair = markdownTable(header, [...rows, row("all", results)]);
  const causes = stopsByCause(results);
  return causes.length === 0 ? byPair : `${byPair}\n\n${markdownTable(["stop", "cause", "runs"], causes)}`;
}

function stopsByCause(results: readonly RunResult[]): string[][] {
  const runs = new Map<string, number>();
  for (const { findings } of results) {
    const stop = findings.find(isStop);
    if (!stop) continue;
    const label = `${stop.kind === "stopped" ? "unexpected" : "expected"}\n${stop.cause}`;
    runs.set(label, (runs.get(label) ?? 0) + 1);
  }
  return [...runs.keys()].sort().map((label) => [...label.split("\n"), share(runs.get(label)!, results.length)]);
}

function markdownTable(header: readonly string[], rows: readonly (readonly (string | number)[])[]): string {
  return [header, header.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`).join("\n");
}
