import { useCallback } from "react";
import { call, type Result, type Route } from "../api.ts";
import { Charts } from "../components/charts.tsx";
import { ErrorNotice } from "../components/feedback.tsx";
import { Fields } from "../components/message.tsx";
import { formatCount, plural } from "../format.ts";
import { useQuery } from "../hooks.ts";
import { type Sample, seriesOf } from "../status.ts";

type Step = Result<"routeExplain">["steps"][number];

export function Overview({ route, history }: { route: Route; history: readonly Sample[] }) {
  const { name, messages, drops, reconnects } = route;
  const { data, error } = useQuery(useCallback((signal) => call("routeExplain", { name }, signal), [name]));
  const counts = Object.entries({ ...messages, reconnects });
  return (
    <>
      <Charts series={seriesOf(history, name)} />
      <section className="card stack">
        <h2>Message path</h2>
        {data?.description && <p className="muted">{data.description}</p>}
        <ErrorNotice error={error} />
        {data && <Diagram steps={data.steps} />}
      </section>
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
          {drops.map(({ code, count, cause }) => (
            <p key={code + cause} className="notice warning">
              {plural(count, "message")} dropped: {cause}
            </p>
          ))}
        </section>
        {data && (
          <section className="card stack">
            <h2>Delivery</h2>
            <Fields
              entries={[
                ["Guarantee", `${data.guarantee.level.replaceAll("_", " ")}: ${data.guarantee.reason}`],
                ["Order", data.order.join(" ")],
                ["Duplicates", data.duplicated.join(" ")],
                ["Scaling", data.scaling.text],
              ]}
            />
          </section>
        )}
      </div>
    </>
  );
}

/** Draws nested endpoints, such as a dead-letter target, below the step that they belong to. */
function Diagram({ steps }: { steps: readonly Step[] }) {
  const groups: { step: Step; nested: Step[] }[] = [];
  for (const step of steps) {
    if (step.kind === "nested") groups.at(-1)?.nested.push(step);
    else groups.push({ step, nested: [] });
  }
  return (
    <ol className="diagram" aria-label="Steps in execution order">
      {groups.map(({ step, nested }) => (
        <li key={step.path}>
          {[step, ...nested].map(({ path, kind, name, text }) => (
            <div key={path} className={`step ${kind}`} title={`${path}: ${text}`}>
              <span className="kind">{kind === "middleware" ? `on ${/^\w+/.exec(path)?.[0]}` : kind}</span>
              <strong>{name}</strong>
              <span className="muted">{settingsOf(text) ?? text}</span>
            </div>
          ))}
        </li>
      ))}
    </ol>
  );
}

/** The identifying settings that follow the description of an endpoint, such as `path: orders.csv`. */
function settingsOf(text: string): string | undefined {
  return / \((\w+: .*)\)$/.exec(text)?.[1];
}
