// Renders the results; see `Comparison` in compare.mjs.

const MEBIBYTE = 2 ** 20;
const MAX_MEBIBYTES = 200;
const MAX_STEP_MEBIBYTES = 250;

const integer = (value) => Math.round(value).toLocaleString("en");
const percent = (share) => `${Math.round(share * 100)} %`;
const fixed = (value) => value?.toFixed(2) ?? "";
const mebibytes = (bytes) => (bytes ? integer(bytes / MEBIBYTE) : "");

/** A Markdown table without the columns that are empty. */
function table(header, rows) {
  const kept = header.map((_, column) => rows.some((cells) => cells[column] !== ""));
  return [header, header.map(() => "---"), ...rows]
    .map((cells) => `| ${cells.filter((_, column) => kept[column]).join(" | ")} |`)
    .join("\n");
}

/** Describes each target that mqb misses in a comparison. */
export function missedTargets({ tools, target, stalledRss = 0 }) {
  const [mqb] = tools;
  const misses = [];
  const ratio = tools.find(({ tool }) => tool === target?.tool)?.wall / mqb.wall;
  if (ratio < target?.ratio)
    misses.push(`${fixed(Math.floor(ratio * 100) / 100)} of ${target.tool} (target ${target.ratio})`);
  if (mqb.p99 >= target?.p99) misses.push(`${fixed(mqb.p99)} ms (target ${target.p99})`);
  const rss = Math.max(mqb.rss, stalledRss);
  const limit = target?.mebibytes ?? MAX_MEBIBYTES;
  if (rss >= limit * MEBIBYTE) misses.push(`${mebibytes(rss)} MiB (target ${limit})`);
  return misses;
}

/** One row per tool. At a fixed rate, the CPU share replaces the times. */
export function comparisonTable(comparisons) {
  const rows = comparisons.flatMap(({ title, count, tools, target }) =>
    tools.map(({ tool, wall, cpu, rss, p50, p99 }, index) => [
      index === 0 ? title : "",
      tool,
      ...(target?.p99 ? ["", "", "", percent(cpu / wall)] : [integer(count / wall), fixed(wall), fixed(cpu), ""]),
      fixed(p50),
      fixed(p99),
      mebibytes(rss),
      index === 0 || target?.p99 ? "" : fixed(wall / tools[0].wall),
      tool === target?.tool ? `${target.ratio}` : "",
    ]),
  );
  const figures = ["Per second", "Wall s", "CPU s", "Share of a core", "Median ms", "99th percentile ms", "Peak MiB"];
  return table(["Job", "Tool", ...figures, "Its time ÷ mqb's", "Target"], rows);
}

/** One row per comparison. */
function connectorTable(comparisons) {
  const rows = comparisons.map(({ title, count, tools: [mqb, ...others], startup, stalledRss }) => [
    title,
    integer(count),
    integer(count / mqb.wall),
    `${fixed(mqb.wall)} / ${fixed(mqb.cpu)}`,
    ...["plain loop", "mq-bridge"].flatMap((name) => {
      const other = others.find(({ tool }) => tool === name);
      return other ? [`${fixed(other.wall)} / ${fixed(other.cpu)}`, fixed(other.wall / mqb.wall)] : ["–", "–"];
    }),
    percent(startup / mqb.wall),
    mebibytes(mqb.rss) + (stalledRss ? ` (${mebibytes(stalledRss)})` : ""),
  ]);
  const tools = ["mqb", "Plain loop", "÷ mqb", "mq-bridge", "÷ mqb"];
  return table(["Job", "Messages", "Per second", ...tools, "Startup", "Peak MiB"], rows);
}

export function startupTable(results) {
  const [empty] = results;
  const rows = results.map(({ title, first, wall, cpu }) => [
    title,
    integer(wall * 1000),
    (wall / empty.wall).toFixed(1),
    integer(cpu * 1000),
    integer(first * 1000),
  ]);
  return table(["Job", "Wall ms", "÷ empty Node.js", "CPU ms", "First run, ms"], rows);
}

/** The top entries of each profile, for a terminal. */
export function profileList(comparisons, length) {
  const line = ({ name, share }) => `${(share * 100).toFixed(1).padStart(5)} %  ${name}`;
  return comparisons
    .flatMap(({ title, profile }) => (profile ? [title, ...profile.slice(0, length).map(line)] : []))
    .join("\n");
}

function missTable(comparisons) {
  const rows = comparisons
    .filter((comparison) => missedTargets(comparison).length > 0)
    .map((comparison) => {
      const { title, profile } = comparison;
      const busy = profile.filter(({ name }) => name !== "(idle)").slice(0, 3);
      const idle = profile.find(({ name }) => name === "(idle)")?.share ?? 0;
      const entries = busy.map(
        ({ name, share }) => `\`${name.replaceAll("|", "\\|").slice(0, 60)}\` ${percent(share)}`,
      );
      return [title, missedTargets(comparison).join("; "), percent(idle), entries.join(", ")];
    });
  return rows.length > 0 ? table(["Job", "Result", "Idle", "Top three entries"], rows) : "None.";
}

/** One row per rival: how mqb compares in a typical job, in its best and in its worst. */
function summary(comparisons) {
  const timed = comparisons.filter(({ target }) => !target?.p99);
  const results = timed.flatMap(({ title, tools: [mqb, ...rivals] }) =>
    rivals
      .filter(({ tool }) => tool !== "without retry")
      .map(({ tool, wall }) => ({ tool, title, ratio: wall / mqb.wall })),
  );
  const describe = ({ title, ratio }) => `${fixed(ratio)} (${title})`;

  const rows = [...new Set(results.map(({ tool }) => tool))].map((rival) => {
    const sorted = results.filter(({ tool }) => tool === rival).sort((a, b) => a.ratio - b.ratio);
    const wins = sorted.filter(({ ratio }) => ratio > 1).length;
    const middle = (sorted.length - 1) / 2;
    const median = (sorted[Math.floor(middle)].ratio + sorted[Math.ceil(middle)].ratio) / 2;
    return [rival, `${wins} of ${sorted.length}`, fixed(median), describe(sorted.at(-1)), describe(sorted[0])];
  });
  const peaks = timed.map(({ tools: [mqb] }) => mqb.rss);

  return `Each ratio is mqb's speed as a multiple of the other tool's: at 2, mqb is twice as fast, and at 0.5 it takes twice as long.
A plain loop is a minimal program on the same client library.

${table(["Compared with", "Jobs in which mqb is faster", "Median", "Best", "Worst"], rows)}

In these jobs, mqb's peak memory is between ${mebibytes(Math.min(...peaks))} and ${mebibytes(Math.max(...peaks))} MiB.`;
}

/** Prints a figure, in bold if it exceeds its limit. Subtracting the startup can make a small cost negative; that is omitted. */
function against(limit, value, format) {
  if (value <= 0) return "";
  return value > limit ? `**${format(value)}**` : format(value);
}

function peakCell(costs, limit = MAX_STEP_MEBIBYTES) {
  return against(limit * MEBIBYTE, Math.max(...costs.map(({ rss }) => rss)), mebibytes);
}

/** The results of steps.mjs: a table for each size of event, and one for the shapes of rows. */
export function stepTables({ steps, shapes }, { digests = false } = {}) {
  const microseconds = (seconds) => (seconds > 0 ? (seconds * 1e6).toFixed(1) : "");
  const digestCell = (costs) => (digests ? [...new Set(costs.map(({ digest }) => digest))].join(" ") : "");

  const tables = [...Map.groupBy(steps, ({ size }) => size)].map(([size, results]) => {
    const rows = results.map(({ title, costs, target, mebibytes: limit }) => [
      title,
      microseconds((costs.command ?? costs.library).cpu),
      microseconds((costs.command ?? costs.library).base.cpu),
      ...[costs.command, costs.library].map((cost) => (cost ? against(target, cost.ratio, fixed) : "")),
      `${target ?? ""}`,
      peakCell(Object.values(costs), limit),
      digestCell(Object.values(costs)),
    ]);
    const figures = ["CPU µs", "Plain loop µs", "Command ÷ loop", "Library ÷ loop", "Target", "Peak MiB", "Digest"];
    return table([`On ${size} events`, ...figures], rows);
  });

  const shapeRows = shapes.map(({ title, cost, limit, mebibytes: memoryLimit }) => [
    title,
    `${microseconds(cost.cpu)} ÷ ${microseconds(cost.base.cpu)}`,
    against(limit, cost.ratio, fixed),
    fixed(cost.wall / cost.base.wall),
    `${limit}`,
    peakCell([cost, cost.base], memoryLimit),
    digestCell([cost, cost.base]),
  ]);
  const shapeHeader = ["Shape of the rows", "CPU µs", "CPU ratio", "Wall ratio", "Target", "Peak MiB", "Digest"];
  if (shapeRows.length > 0) tables.push(table(shapeHeader, shapeRows));

  return tables.join("\n\n");
}

function stepsSection(results) {
  if (!results.steps) return "## Steps\n\n";

  const { date, machine, runs, failed } = results;
  return `## Steps

CPU time for each message from file to file, without startup, as a multiple of a plain loop of \`JSON.parse\` and \`JSON.stringify\`. Here, lower is better.
Large events are nested orders of about 930 bytes, and small ones have 110. The command is \`mqb run\`, and the library is \`@mqb/bridge\`.
The last table compares the cost of a row in two shapes: with 20 optional fields or with nulls in their place, and with ten times the columns.
A figure in bold misses its target, which for memory is ${MAX_STEP_MEBIBYTES} MiB (300 for Parquet). A cost that was too small to measure is left empty.

This section is from \`node bench/steps.mjs --runs ${runs}\` on ${date}, with ${machine}.${runs < 3 ? " On a shared machine, the ratio of one run can be off by a factor of two." : ""}${failed.length > 0 ? ` **These cases failed: ${failed.join("; ")}.**` : ""}

${stepTables(results)}

`;
}

/** Returns RESULTS.md with new results of steps.mjs, and its other sections as they are. */
export function replaceStepsSection(text, results) {
  return text.replace(/^(## Steps\n.*?)?(?=^## Logs\n)/ms, () => stepsSection(results));
}

/** One row per route. */
function routeTable(routes) {
  const rows = routes.map(({ title, count, target, tools: [mqb, ...others] }) => {
    const speedup = (name) => {
      const other = others.find(({ tool }) => tool === name);
      return other && Math.floor((100 * other.wall) / mqb.wall) / 100;
    };
    const gain = speedup(target.tool);
    return [
      title,
      integer(count / mqb.wall),
      `${fixed(mqb.wall)} / ${fixed(mqb.cpu)}`,
      gain < target.ratio ? `**${fixed(gain)}**` : fixed(gain),
      `${target.ratio}`,
      fixed(speedup("mq-bridge")),
      peakCell([mqb], target.mebibytes),
    ];
  });
  const ratios = [`Speed ÷ ${routes[0]?.target.tool}`, "Target", "Speed ÷ mq-bridge"];
  return table(["Route", "Per second", "Wall / CPU s", ...ratios, "Peak MiB"], rows);
}

function routesSection({ date, machine, runs, routes }) {
  return `## Routes

Nested events of about 930 bytes (large) and 110 (small). mqb has its defaults and keeps each key in order; mq-bridge is tuned, and need not keep it.
The targets are multiples of the speed of an earlier commit. A figure in bold misses its target, which for memory is 250 MiB (300 for Parquet).

This section is from \`node bench/routes.mjs --runs ${runs}\` on ${date}, with ${machine}.${runs < 3 ? " On a shared machine, the ratio of one run can be off by a third." : ""}

${routeTable(routes)}

The profiles of the misses have the self times on the main thread in one more run:

${missTable(routes)}

`;
}

/** Returns RESULTS.md with new results of routes.mjs, and its other sections as they are. */
export function replaceRoutesSection(text, results) {
  return text.replace(/^(## Routes\n.*?)?(?=^## Files and tables\n)/ms, () => routesSection(results));
}

/** The results of commands.mjs. */
export function commandTable(results) {
  const rows = results.map(({ title, target = {}, tools: [mqb, baseline] }) => {
    const gain = Math.floor((100 * baseline.wall) / mqb.wall) / 100;
    return [
      title,
      against(target.seconds, mqb.wall, fixed),
      fixed(mqb.cpu),
      gain < target.gain ? `**${fixed(gain)}**` : fixed(gain),
      target.seconds ? `${target.seconds} s` : `${target.gain ?? ""}`,
      mebibytes(mqb.rss),
    ];
  });
  return table(["Command", "Wall s", "CPU s", `Speed ÷ ${results[0]?.tools[1].tool}`, "Target", "Peak MiB"], rows);
}

/** Renders RESULTS.md. */
export function page({ date, machine, runs, failed, ...sections }) {
  const { routes, jobs, parquet, steps, logs, mirror, outbox, brokers, orders, handler, http, latency, startup } =
    sections;
  const underLoad = mirror.flatMap(({ lag }) => lag ?? []);
  const lag = underLoad[0]?.tools[0];
  return `<!-- Generated by \`pnpm bench\`. -->

# Benchmarks

## Summary

The [routes](#routes) and [steps](#steps) have tables of their own. This one covers the other jobs.

${summary([...jobs, ...parquet, ...logs, ...mirror, ...brokers, ...orders, ...handler, ...http])}

One run of the packed CLI with default settings on ${date}, with ${machine}. Servers and load generators share these cores.
Each row is the median of ${runs} runs of a whole process; CPU time excludes the servers. Compare the ratios, not the rates: above 1, mqb is faster.
[The method](README.md) describes how to repeat it.${failed.length > 0 ? ` **These benchmarks failed: ${failed.join(", ")}.**` : ""}

${routesSection({ date, machine, runs, routes })}## Files and tables

Rows of seven columns. Typed CSV converts two of them to numbers with a schema. Table jobs have twice as many rows as the smaller file jobs,
which are too short for [startup](#startup) to be negligible.

![Rows per second for each job and tool; the table below has the same figures](results.svg)

${comparisonTable(jobs)}

## Parquet

Rows of ten columns: four strings, three numbers, a timestamp, a date and a boolean. DuckDB wrote the Parquet input, and uses all cores.

${comparisonTable(parquet)}

${stepsSection(steps)}## Logs

The \`parse\` step, from a file to JSON Lines. The plain loop applies one \`RegExp\` and \`JSON.stringify\` to each line, and converts neither times nor escapes.

${comparisonTable(logs)}

## Mirror

The first copy of a pgbench database and of many small tables, and the lag when updates are spread over many tables.

${comparisonTable(mirror)}
${lag ? `\nWhile pgbench commits ${integer(lag.tps)} transactions/s as fast as it can, the mirror's lag is ${integer(lag.p50)} ms at the median and ${integer(lag.p99)} ms at the 99th percentile, with ${mebibytes(lag.rss)} MiB.\n` : ""}
## Outbox

The relay of a PostgreSQL outbox to a file, and the insertion of its rows, one per transaction.

${comparisonTable(outbox)}

## Connectors

Messages of 199 bytes from a file to the system (write) and back (read), in wall / CPU seconds. The plain loop uses the same client library without mqb.
Startup is mqb's time to write one message, as a share of the run. In parentheses is the peak memory with a live producer and a stalled sink.

${connectorTable(brokers)}

## Orders

The route has Kafka, a filter that keeps six of seven orders, and an upsert with \`dead_letter\`. The hand-written program uses kafkajs and pg.
It sends one \`unnest\` upsert for each fetch, with only the last version of an id, and skips the invalid orders, which have text in an integer column.
The jobs with \`retry\` compare the route with itself. Their waiting messages have other keys than the orders.

${comparisonTable(orders)}

## Handler

Keyed records of about 200 bytes on three partitions. mqb runs as a library, from the clone. Startup is excluded.
For the handler that waits, mqb has \`concurrency: 64\`. kafkajs has \`partitionsConsumedConcurrently: 3\`, and its times are scaled from fewer records.
Each send is one call of \`bridge.send\` or \`producer.send\`, and waits for all in-sync replicas.

${comparisonTable(handler)}

## HTTP listener

Requests into a file, each answered after its write. By default, mqb also waits for a sync; mq-bridge never does, so they are compared with \`fsync: off\`. Startup is excluded.

${comparisonTable(http)}

## Latency

From the producer's call until the message has left the bridge through a pipe, at 1,000 messages/s. It includes the server's share.

${comparisonTable(latency)}

## Commands

The dead letters are large events in a file, and each route copies 100 lines. Each command runs once. A figure in bold misses its target.
\`dlq list\` reads every letter before it prints, because it sorts them by time and counts them by cause.

${commandTable(sections.commands)}

## Startup

${startup.length > 0 ? startupTable(startup) : ""}

## Missed targets

The targets are those in the tables, 0.8 of the plain loop for a connector, 10 ms at the 99th percentile, and ${MAX_MEBIBYTES} MiB (250 for orders and handlers, 300 for Parquet).
The entries are self times on the main thread in one more run. While it is idle, mqb waits for a server, a core or the disk.

${missTable([...jobs, ...parquet, ...logs, ...mirror, ...underLoad, ...outbox, ...brokers, ...orders, ...handler, ...http, ...latency])}
`;
}

/** Renders one group of horizontal bars per job, each scaled to its fastest tool. */
export function chart({ jobs }) {
  const parts = [];
  let y = 8;
  for (const { title, count, tools } of jobs) {
    y += 24;
    parts.push(`<text x="16" y="${y}" font-weight="600">${title}</text>`);
    const fastest = Math.min(...tools.map(({ wall }) => wall));
    for (const { tool, wall } of tools) {
      y += 22;
      const width = Math.round((400 * fastest) / wall);
      parts.push(
        `<text x="160" y="${y}" text-anchor="end">${tool}</text>`,
        `<rect x="170" y="${y - 12}" width="${width}" height="15" rx="2" fill="${tool === "mqb" ? "#2563eb" : "#94a3b8"}"/>`,
        `<text x="${176 + width}" y="${y}">${integer(count / wall)} rows/s</text>`,
      );
    }
    y += 8;
  }
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 700 ${y + 12}" font-family="system-ui, sans-serif" font-size="13" fill="#0f172a" role="img">
<title>Rows per second for each job and tool</title>
<rect width="700" height="${y + 12}" rx="8" fill="#f8fafc"/>
${parts.join("\n")}
</svg>
`;
}
