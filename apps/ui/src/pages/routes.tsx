import { useState } from "react";
import type { Route } from "../api.ts";
import { Charts, Sparkline } from "../components/charts.tsx";
import { Empty, HealthBadge } from "../components/feedback.tsx";
import { summarizeTables } from "../components/tables.tsx";
import { formatBytes, formatCompact, formatCount, formatDuration, formatTime, plural, visible } from "../format.ts";
import { hasProblem, healthOf, matchesHealth } from "../health.ts";
import { linkTo } from "../location.ts";
import { type Sample, seriesOf } from "../status.ts";

export function RoutesPage({ routes, history }: { routes: readonly Route[]; history: readonly Sample[] }) {
  const failing = routes.filter(hasProblem).length;
  const [filter, setFilter] = useState("");
  const shown = routes.filter((route) => matches(route, filter));
  const hasRetry = routes.some(({ waiting }) => waiting);
  return (
    <>
      <div className="toolbar">
        <h1>Routes</h1>
        <span className="muted">
          {plural(routes.length, "route")}
          {failing > 0 && `, ${failing} with a problem`}
        </span>
      </div>
      {routes.length === 0 ? (
        <Empty title="No routes are running">
          Create a configuration with <code>mqb init</code>, then reload it on the{" "}
          <a href={linkTo({ page: "configuration" })}>configuration page</a>.
        </Empty>
      ) : (
        <>
          <Charts series={seriesOf(history)} />
          <div className="toolbar">
            <input
              type="search"
              aria-label="Filter routes"
              placeholder="Filter by name, endpoint or health"
              value={filter}
              onChange={({ target }) => setFilter(target.value)}
            />
            <span className="muted" aria-live="polite">
              {filter !== "" && `${formatCount(shown.length)} of ${plural(routes.length, "route")}`}
            </span>
          </div>
          {shown.length === 0 && <Empty title="No routes match" />}
          <div className="card table" hidden={shown.length === 0}>
            <table>
              <thead>
                <tr>
                  <th>Route</th>
                  <th>Health</th>
                  <th className="number">Messages/s</th>
                  <th className="number">Delivered</th>
                  {hasRetry && <th className="number">Waiting</th>}
                  <th className="number">Dead letters</th>
                  <th className="number">Dropped</th>
                  <th className="number">Lag</th>
                </tr>
              </thead>
              <tbody>
                {shown.map((route) => (
                  <RouteRow key={route.name} route={route} history={history} hasRetry={hasRetry} />
                ))}
              </tbody>
            </table>
          </div>
        </>
      )}
    </>
  );
}

function matches(route: Route, filter: string): boolean {
  const text = filter.trim().toLowerCase();
  if (matchesHealth(route, text)) return true;
  return [route.name, route.input?.scheme, route.output?.scheme].some((name) => name?.toLowerCase().includes(text));
}

function RouteRow({ route, history, hasRetry }: { route: Route; history: readonly Sample[]; hasRetry: boolean }) {
  const { name, input, output, messages, failure, lag, waiting } = route;
  const { tone, problem } = healthOf(route);
  const now = history.at(-1)?.time_ms ?? Date.now();
  const isCopying = input?.tables?.some(({ state }) => state !== "streaming");
  const { throughput } = seriesOf(history.slice(-60), name);
  const { delivered = 0, dropped = 0, rejected = 0 } = messages;
  return (
    <tr>
      <th scope="row">
        <a href={linkTo({ route: name })}>{name}</a>
        <span className="hint muted">{input && output && `${input.scheme} → ${output.scheme}`}</span>
      </th>
      <td className="health">
        <HealthBadge route={route} />
        {failure && <span className="muted"> since {formatTime(failure.since_ms, history.at(-1)?.time_ms)}</span>}
        {isCopying && <span className="muted"> {summarizeTables(input!.tables!)}</span>}
        {problem && <span className={`hint reason ${tone}`}>{visible(problem)}</span>}
      </td>
      <td className="number" data-label="Messages/s">
        <Sparkline values={throughput} /> <span className="rate">{formatCompact(throughput.at(-1))}</span>
      </td>
      <td className="number" data-label="Delivered">
        {formatCount(delivered)}
      </td>
      {hasRetry && (
        <td className="number" data-label="Waiting">
          {formatCount(waiting?.messages)}
          {waiting?.since_ms !== undefined && (
            <span className="hint muted">oldest {formatDuration(now - waiting.since_ms)}</span>
          )}
        </td>
      )}
      <td className="number" data-label="Dead letters">
        <DeadLetterCount route={route} />
      </td>
      <td className="number" data-label="Dropped">
        {formatCount(dropped + rejected)}
      </td>
      <td className="number" data-label="Lag">
        {lag?.messages === undefined && lag?.bytes !== undefined ? formatBytes(lag.bytes) : formatCount(lag?.messages)}
        {(lag?.oldest_age_ms ?? 0) >= 1000 && (
          <span className="hint muted">{formatDuration(lag!.oldest_age_ms!)} behind</span>
        )}
      </td>
    </tr>
  );
}

/** If the letters cannot be counted, only the number that this run has written is known. */
function DeadLetterCount({ route: { name, messages, dead_letters_pending: pending } }: { route: Route }) {
  const written = messages["dead_lettered"] ?? 0;
  if ((pending ?? written) === 0) return formatCount(pending);
  const label = pending === undefined ? `${formatCount(written)} written` : formatCount(pending);
  return <a href={linkTo({ route: name, tab: "dead-letters" })}>{label}</a>;
}
