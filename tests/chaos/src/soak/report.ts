import { thirds } from "./growth.ts";
import type { SoakResult } from "./soak.ts";

const ROW_COLUMNS = ["broker", "minutes", "max rows/s", "rows/s", "restarts", "rows", "lost", "duplicates", "corrupt"];
const PROCESS_COLUMNS = ["reconnects", "CPU", "result"];
const MEBIBYTE = 1 << 20;

/** Two Markdown tables: row counts, and resource usage in each third of the run. */
export function soakReport(results: readonly SoakResult[]): string {
  const rows = results.map((result) => [
    ...[
      result.broker,
      (result.seconds / 60).toFixed(1),
      Math.round(result.maxRate),
      Math.round(result.rate),
      result.restarts,
    ],
    ...[result.rows, result.lost, result.duplicates, result.corrupt, result.reconnects],
    ...[`${(100 * result.cpu).toFixed(0)} %`, result.failures.length === 0 ? "passed" : "FAILED"],
  ]);
  const usage = results.flatMap(({ broker, samples }) =>
    thirds(samples).map(({ metric, means }) => {
      const isCount = metric === "handles" || metric === "fds";
      const shown = means.map((mean) => (isCount ? mean.toFixed(1) : `${(mean / MEBIBYTE).toFixed(1)} MiB`));
      return [broker, metric, ...shown];
    }),
  );
  const failures = results.flatMap((result) => result.failures.map((failure) => `${result.broker}: ${failure}`));
  return [
    ...table([...ROW_COLUMNS, ...PROCESS_COLUMNS], rows),
    "",
    ...table(["broker", "mean of", "first third", "second third", "last third"], usage),
    ...(failures.length > 0 ? ["", ...failures] : []),
  ].join("\n");
}

function table(head: readonly string[], rows: readonly (readonly unknown[])[]): string[] {
  return [head, head.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`);
}
