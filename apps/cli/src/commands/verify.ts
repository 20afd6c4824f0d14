import { type OutputOf, operations } from "@mqb/host";
import { Argument, Option } from "commander";
import { defineCommand, integerOption, JSON_OPTION, PLUGIN_OPTION } from "../command.ts";
import { EXIT } from "../exit.ts";
import { indent } from "../format.ts";

type Report = OutputOf<typeof operations.verify>;

export const verify = defineCommand<{ readonly examples?: number; readonly repair?: true }>({
  name: "verify",
  summary: "Compare database tables with their copies",
  description:
    "Needs the package @mqb/verify. Reads both sides once and matches rows by primary key, across database systems and collations. Memory use is bounded; unmatched rows are held in temporary files. Exits with 1 if there is a difference. Changes that a mirror has not applied yet count as differences, so pause writes first. With --repair, the exit code is still 1, because the tables differ until the mirror has copied them.",
  arguments: [
    new Argument("<source>", "a database URI with table=NAME or tables=PATTERN (default: all tables)"),
    new Argument("<target>", "a database URI; without table=NAME, tables are found as a mirror names them"),
  ],
  options: [
    integerOption("--examples <n>", "the differing rows to list per table (default: 10)", 0, 10_000),
    new Option("--repair", "have the mirror copy the differing tables again"),
    PLUGIN_OPTION,
    JSON_OPTION,
  ],
  examples: [
    "mqb verify 'postgres://app@db/shop?tables=public.*' postgres://app@replica/shop",
    "mqb verify 'mysql://app@db/sakila?table=film' 'sqlite://films.db?table=film'",
  ],
  async run({ args: [source = "", target = ""], options, host, output, runtime }) {
    const input = { source, target, examples: options.examples };
    const report = await host.execute(options.repair ? operations.verifyRepair : operations.verify, input, {
      signal: runtime.stop,
    });
    output.print(report, render);
    return report.equal ? EXIT.ok : EXIT.failed;
  },
});

function render({ tables }: Report): string[] {
  const differing = tables.filter(({ equal }) => !equal).length;
  const lacking = tables.flatMap((table) => table.missing_generated_columns).length;
  const caveat = lacking > 0 ? `; generated columns that the target lacks: ${lacking}` : "";
  return [
    ...tables.flatMap(renderTable),
    `tables: ${tables.length - differing} equal, ${differing} different${caveat}`,
    ...renderRepairs(tables),
  ];
}

function renderRepairs(tables: Report["tables"]): string[] {
  const requested = tables.filter(({ repair }) => repair === "requested").map(({ source }) => source);
  const refusals = tables
    .filter(({ repair }) => repair === "no_mirror")
    .map(
      ({ source, target }) =>
        `cannot repair ${source}: no mirror has written ${target}; run the mirror, or replace the rows with mqb copy 'SOURCE?table=${source}' 'TARGET?table=${target}' --overwrite`,
    );
  if (requested.length === 0) return refusals;
  return [
    `requested a new copy of ${requested.join(", ")}`,
    "a running mirror starts it within its refresh_interval_ms (10 s), and a stopped one at its next start; verify again afterward",
    ...refusals,
  ];
}

function renderTable(table: Report["tables"][number]): string[] {
  const { source, target, missing, extra, changed, missing_columns: missingColumns } = table;
  const skipped = indent(table.equal || table.skip_reason === undefined ? [] : [table.skip_reason]);
  if (!table.target_exists) return [`${source}: the target has no table ${target}`, ...skipped];
  const result = table.equal ? "equal" : `${missing} missing, ${extra} extra, ${changed} changed`;
  return [
    `${source}: ${result} (${table.source_rows} source rows)`,
    ...skipped,
    ...indent(missingColumns.map((name) => `the target has no column ${name}`)),
    ...indent(
      table.missing_generated_columns.map((name) => `not compared: the target lacks the generated column ${name}`),
    ),
    ...indent(
      table.examples.map(
        ({ kind, key, columns }) => `${kind} ${key}${columns.length > 0 ? `: ${columns.join(", ")}` : ""}`,
      ),
    ),
  ];
}
