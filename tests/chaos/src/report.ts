import type { ChaosResult } from "./chaos-test.ts";

const COLUMNS = [
  "pair",
  "seed",
  "rounds",
  "rows",
  "lost",
  "duplicates",
  "allowed",
  "corrupt",
  "reordered",
  "reconnects",
  "seconds",
  "result",
];

/** Formats the results as a Markdown table, followed by the failures. */
export function report(results: readonly ChaosResult[]): string {
  const rows = results.map(({ pair, seed, rounds, rowCounts, maxDuplicates, reconnects, failures, seconds }) => [
    ...[
      pair,
      seed,
      rounds,
      rowCounts.rows,
      rowCounts.lost,
      rowCounts.duplicates,
      maxDuplicates,
      rowCounts.corrupt,
      rowCounts.reordered,
      reconnects,
    ],
    ...[Math.round(seconds), failures.length === 0 ? "passed" : "FAILED"],
  ]);
  const lines = [COLUMNS, COLUMNS.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`);
  const events = results.map(({ pair, events, eventsUnderLoad }) => {
    const counts = Object.entries(events).map(([kind, count]) => `${kind} ${count}`);
    return `${pair}: ${counts.join(", ")}; ${eventsUnderLoad} with rows in flight`;
  });
  const details = results.flatMap(({ pair, seed, rounds, failures }) =>
    failures.length === 0
      ? []
      : ["", `${pair} with --seed ${seed} --rounds ${rounds}:`, ...failures.map((failure) => `  ${failure}`)],
  );
  return [...lines, "", ...events, ...details].join("\n");
}
