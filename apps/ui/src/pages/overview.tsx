import { useQuery } from "@tanstack/react-query";
import { call, type Result, type Route } from "../api.ts";
import { Charts } from "../components/charts.tsx";
import { RecentErrors } from "../components/failure.tsx";
import { MirrorTables } from "../components/tables.tsx";
import { ErrorNotice } from "../components/feedback.tsx";
import { Fields } from "../components/message.tsx";
import { formatBytes, formatCount, plural, visible } from "../format.ts";
import { type Sample, seriesOf } from "../status.ts";

type Step = Result<"routeExplain">["steps"][number];

/** A reload of the configuration can replace the route at any time. */
const REFRESH_MS = 3000;

const STEP_KINDS = { source: "source", middleware: "step", handler: "handler", sink: "target", nested: "endpoint" };

const ROLES = {
  leader: "Leader: this process reads the source.",
  standby: "Standby: another process reads the source, and this one takes over when it stops.",
  paused: "Paused: nothing is read until the route is resumed.",
};

export function Overview({ route, history }: { route: Route; history: readonly Sample[] }) {
  const { name, messages, drops, reconnects, lag, recent_errors: errors } = route;
  const { data, failureReason: error } = useQuery({
    queryKey: ["explanation", name],
    queryFn: ({ signal }) => call("routeExplain", { name }, signal),
    refetchInterval: REFRESH_MS,
  });
  const retained = lag?.retained_bytes;
  const counts = Object.entries({ ...messages, reconnects });
  return (
    <>
      <Charts series={seriesOf(history, name)} />
      {route.input?.tables && <MirrorTables tables={route.input.tables} />}
      <section className="card stack">
        <h2>Message path</h2>
        {data?.description && <p className="muted">{data.description}</p>}
        <ErrorNotice error={error} />
        {data && <Diagram steps={data.steps} failure={route.failure} />}
      </section>
      {errors && <RecentErrors errors={errors} now={history.at(-1)?.time_ms ?? Date.now()} />}
      <div className="columns">
        <section className="card stack">
          <h2>Messages since the route started</h2>
          <dl className="counters">
            {counts.map(([key, count]) => (
              <div key={key}>
                <dt>{key.replaceAll("_", " ")}</dt>
                <dd>{formatCount(count)}</dd>
              </div>
            ))}
          </dl>
          {drops.map(({ code, count, cause, saved }) => (
            <p key={`${code} ${saved}`} className="notice warning">
              {plural(count, "message")} {saved ? "saved in the dead letters" : "dropped"}: {cause}
            </p>
          ))}
        </section>
        {data && (
          <section className="card stack">
            <h2>Delivery</h2>
            <Fields
              entries={[
                ["Guarantee", `${data.guarantee.level.replaceAll("_", " ")}: ${data.guarantee.reason}`],
                ...data.steps.flatMap(({ name: step, details }) =>
                  details ? [[`Step ${step}`, details.join(" ")] as const] : [],
                ),
                ["Order", data.order.join(" ")],
                ["Failures", data.failures.join(" ")],
                ...(data.retry ? [["Retry", data.retry.join(" ")] as const] : []),
                ["Duplicates", data.duplicated.join(" ")],
                ["Scaling", data.scaling.text],
                ["Role", route.finished ? "None: the route has ended." : ROLES[route.role]],
                ...(retained === undefined
                  ? []
                  : [["Retained", `The source keeps ${formatBytes(retained)} of its log for this route.`] as const]),
              ]}
            />
          </section>
        )}
      </div>
    </>
  );
}

/** Draws nested endpoints, such as a dead-letter target, below the step that they belong to. */
function Diagram({ steps, failure }: { steps: readonly Step[]; failure: Route["failure"] }) {
  const failing = failure && failingStep(steps, failure);
  const groups: { step: Step; nested: Step[] }[] = [];
  for (const step of steps) {
    if (step.kind === "nested") groups.at(-1)?.nested.push(step);
    else groups.push({ step, nested: [] });
  }
  return (
    <ol className="diagram" aria-label="Steps in execution order">
      {groups.map(({ step, nested }) => (
        <li key={`${step.path} ${step.name}`}>
          {[step, ...nested].map((one) => (
            <StepBox key={one.path} step={one} isFailing={one === failing} />
          ))}
        </li>
      ))}
    </ol>
  );
}

function StepBox({ step: { path, side, kind, name, text, label }, isFailing }: { step: Step; isFailing: boolean }) {
  return (
    <div className={`step ${kind}${isFailing ? " failing" : ""}`} title={`${path}: ${text}`}>
      <span className="kind">{side === "dead_letter" ? "dead letters" : STEP_KINDS[kind]}</span>
      {isFailing && <span className="badge bad">Failing</span>}
      <strong>{name}</strong>
      {label === undefined || label === name ? <span className="muted">{text}</span> : <code>{visible(label)}</code>}
    </div>
  );
}

/** The middleware of a nested endpoint is not drawn, so the step that contains it is marked. */
function failingStep(steps: readonly Step[], { step, middleware }: NonNullable<Route["failure"]>): Step | undefined {
  const containing = steps
    .toSorted((a, b) => a.path.length - b.path.length)
    .findLast(({ path }) => `${middleware}.`.startsWith(`${path}.`));
  const kind = step && { input: "source", output: "sink", handler: "handler" }[step];
  return containing ?? steps.find((candidate) => candidate.kind === kind);
}
