import { type OutputOf, operations } from "@mqb/host";
import { Argument, Option } from "commander";
import { CONFIG_OPTIONS, defineCommand, integerOption, JSON_OPTION } from "../command.ts";
import { EXIT, exitCodeFor } from "../exit.ts";
import { columns, indent, plural } from "../format.ts";

type DoctorRoute = OutputOf<typeof operations.doctor>["routes"][number];
type ExplainedRoute = OutputOf<typeof operations.explain>["routes"][number];
type Step = NonNullable<ExplainedRoute["explanation"]>["steps"][number];

const ROUTES = new Argument("[route...]", "route names (default: all enabled routes)");

export const check = defineCommand<{ readonly strict?: true }>({
  name: "check",
  summary: "Find mistakes in the configuration, without connecting",
  description: "Checks every enabled route against the installed plugins, and lists all problems with their location.",
  options: [...CONFIG_OPTIONS, new Option("--strict", "also fail on warnings"), JSON_OPTION],
  examples: ["mqb check mqb.yaml", "mqb check mqb.yaml --strict --json"],
  async run({ options, host, output }) {
    const result = await host.execute(operations.check, {});
    const { source, problems, routes, errors, warnings, notes } = result;
    const code = exitCodeFor(problems, options.strict);
    const counts = Object.entries({ error: errors, warning: warnings, note: notes })
      .filter(([, count]) => count > 0)
      .map(([level, count]) => plural(count, level));
    const disabled = routes.filter(({ enabled }) => !enabled).length;
    output.print({ ...result, exit_code: code }, () => [
      ...problems.map(({ level, code, text, excerpt }) => {
        return `${output.paint(level, `${level}[${code}]`)} ${text}\n${excerpt && `${excerpt}\n`}`;
      }),
      ...routes.flatMap(({ name, retry }) => (retry ? [`retry of route ${name}`, ...indent(retry), ""] : [])),
      `${source}: ${counts.join(", ") || "no problems"}; ${plural(routes.length, "route")}${disabled > 0 ? `, ${disabled} disabled` : ""}`,
    ]);
    return code;
  },
});

export const doctor = defineCommand<{ readonly timeout?: number }>({
  name: "doctor",
  summary: "Test the connections",
  description:
    "Checks connectivity, credentials, permissions, the existence of topics, tables and files, clock skew, and whether a route reads from its own target. Nothing is written or consumed.",
  arguments: [ROUTES],
  options: [
    ...CONFIG_OPTIONS,
    integerOption("--timeout <secs>", "how long to wait for each probe (default: 5)", 1, 3600),
    JSON_OPTION,
  ],
  examples: ["mqb doctor mqb.yaml", "mqb doctor mqb.yaml orders --timeout 20 --json"],
  async run({ args, options, host, output, runtime }) {
    const input = { routes: [...args], timeout: options.timeout };
    const result = await host.execute(operations.doctor, input, { signal: runtime.stop });
    const { routes } = result;
    const checks = routes.flatMap(({ targets }) => targets).flatMap((target) => target.checks);
    const failed = checks.filter(({ ok }) => !ok).length;
    const invalid = routes.filter(({ problems }) => problems.length > 0).length;
    const configCode = exitCodeFor(routes.flatMap(({ problems }) => problems));
    const code = configCode !== EXIT.failed && failed > 0 ? EXIT.unreachable : configCode;
    const summary = [
      `${plural(routes.length, "route")} probed`,
      failed > 0 && `${plural(failed, "check")} failed`,
      invalid > 0 && `${invalid} cannot start`,
      result.ok && "no problems",
    ];
    output.print({ ...result, exit_code: code }, () => [
      ...routes.flatMap(renderProbes),
      summary.filter(Boolean).join("; "),
    ]);
    return code;
  },
});

function renderProbes({ name, problems, targets }: DoctorRoute): string[] {
  const lines = targets.flatMap(({ path, name: scheme, probed, checks }) => {
    if (!probed) return `?     ${path}: not probed: ${scheme} has no probe`;
    return checks.flatMap(({ check, ok, detail, hint }) => [
      `${ok ? "ok    " : "FAILED"} ${path} ${check}: ${detail}`,
      ...(hint === undefined || ok ? [] : [`      ${hint}`]),
    ]);
  });
  return [`route ${name}`, ...indent([...problems.map(({ text }) => `cannot start: ${text}`), ...lines]), ""];
}

export const explain = defineCommand<{ readonly expand?: true }>({
  name: "explain",
  summary: "Show a route's steps and delivery guarantee",
  description:
    "Lists the steps in execution order, what happens when a message fails, what can be duplicated or lost, and whether several processes can run the route. Nothing is opened.",
  arguments: [ROUTES],
  options: [...CONFIG_OPTIONS, new Option("--expand", "print the routes in the long form, as YAML"), JSON_OPTION],
  examples: ["mqb explain mqb.yaml orders", "mqb explain mqb.yaml --expand"],
  async run({ args, options, host, output }) {
    const result = await host.execute(operations.explain, { routes: [...args], expand: options.expand });
    const problems = result.routes.flatMap((route) => route.problems);

    output.print(result, ({ routes, expanded }) => {
      if (expanded === undefined) return routes.flatMap(renderExplanation).slice(0, -1);

      for (const { text } of problems) output.notice(`${text}\n`);
      return expanded.trimEnd().split("\n");
    });
    return exitCodeFor(problems);
  },
});

const ROLES = { source: "source", middleware: "step", handler: "handler", sink: "target", nested: "" };

/** One row for each part of the route: its number, its role, its name and where it is configured. */
function renderPath(steps: readonly Step[]): string[] {
  let number = 0;
  const rows = steps.map(({ kind, name, path, text, label }) => [
    kind === "nested" ? "" : `${++number}.`,
    ROLES[kind],
    label ?? name,
    label === undefined ? `(${path}) ${text}` : `(${path})`,
  ]);
  return columns(rows);
}

function renderExplanation({ name, problems, explanation }: ExplainedRoute): string[] {
  const section = (title: string, lines: readonly string[]): string[] => indent([title, ...indent(lines), ""]);
  if (!explanation)
    return [
      `route ${name}`,
      "",
      ...section(
        "It cannot start:",
        problems.map(({ text }) => text),
      ),
    ];
  const { description, steps, guarantee } = explanation;
  const required = guarantee.required === null ? "" : ` (required: ${guarantee.required})`;
  return [
    `route ${name}${description && `: ${description}`}`,
    "",
    ...section("Message path", renderPath(steps)),
    ...steps.flatMap(({ name: step, details }) => (details ? section(`The step ${step}`, details) : [])),
    ...(explanation.notices.length > 0 ? section("At startup", explanation.notices) : []),
    ...section("Guarantee", [`${guarantee.level}${required}: ${guarantee.reason}.`]),
    ...section("Order", explanation.order),
    ...section("Failures", explanation.failures),
    ...(explanation.retry ? section("Retry", explanation.retry) : []),
    ...section("What can be duplicated", explanation.duplicated),
    ...section("What can be lost", explanation.lost),
    ...(explanation.schedule ? section("Schedule", explanation.schedule) : []),
    ...section("End", explanation.drain),
    ...section("Stop", explanation.stop),
    ...section("Reconnect", explanation.reconnect),
    ...section("Scaling", [explanation.scaling.text]),
  ];
}
