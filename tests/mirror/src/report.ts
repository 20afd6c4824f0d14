import type { Finding, RunResult } from "./fuzz-run.ts";

const MAX_STOPPED_SHARE = 0.05;

const count = (results: readonly RunResult[], kind: Finding["kind"]): number =>
  results.filter(({ findings }) => findings.some((finding) => finding.kind === kind)).length;

/** A campaign fails on any finding other than a stop, or if 5 % of its runs stop. */
export function hasFailed(results: readonly RunResult[]): boolean {
  const hasFault = results.some(({ findings }) => findings.some(({ kind }) => kind !== "stopped"));
  return hasFault || count(results, "stopped") >= MAX_STOPPED_SHARE * results.length;
}

/** A row of docs/nightly.md. */
export function nightlyCase(results: readonly RunResult[]) {
  const detail = `${count(results, "difference")} silent differences, ${count(results, "error")} errors, ${count(results, "stopped")} stopped`;
  return { name: "all pairs", passed: !hasFailed(results), rounds: results.length, detail };
}

/** The command that repeats a run, and its findings. */
export function describeRun({ seed, source, target, mode, findings }: RunResult): string {
  const command = `pnpm test:mirror --seed ${seed} --source ${source} --target ${target}${mode ? ` --mode ${mode}` : ""}`;
  const lines = new Set(findings.map(({ kind, detail }) => `  ${kind}: ${detail}`));
  return [`${lines.size === 0 ? "equal" : "NOT OK"}: ${command}`, ...lines].join("\n");
}

/** A Markdown table with the number of runs that had each kind of finding. */
export function summarize(results: readonly RunResult[]): string {
  const pairOf = ({ source, target }: RunResult): string => `${source} → ${target}`;
  const row = (label: string, runs: readonly RunResult[]): (string | number)[] => {
    const stopped = count(runs, "stopped");
    const unstorable = runs.filter(({ hasUnstorableValue }) => hasUnstorableValue);
    const share = `${stopped} (${((100 * stopped) / Math.max(1, runs.length)).toFixed(1)} %)`;
    const faults = (["difference", "needless copy", "error"] as const).map((kind) => count(runs, kind));
    return [label, runs.length, ...faults, share, `${count(unstorable, "stopped")} of ${unstorable.length}`];
  };
  const header = [
    "pair",
    "runs",
    "silent differences",
    "needless copies",
    "errors",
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
  return [header, header.map(() => "---"), ...rows, row("all", results)]
    .map((cells) => `| ${cells.join(" | ")} |`)
    .join("\n");
}
