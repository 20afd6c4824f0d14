import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { loadSession, type Route } from "./api.ts";
import { Access, READ_ONLY_REASON } from "./components/buttons.tsx";
import { Empty } from "./components/feedback.tsx";
import { Replicas, SelectedReplica } from "./components/replicas.tsx";
import { formatTime } from "./format.ts";
import { linkTo, useLocation } from "./location.ts";
import { ConfigurationPage } from "./pages/configuration/page.tsx";
import { RoutePage } from "./pages/route.tsx";
import { RoutesPage } from "./pages/routes.tsx";
import { type Sample, type Status, useStatus } from "./status.ts";
import { toggleTheme, useTheme } from "./theme.ts";

const CONNECTIONS = {
  connecting: { label: "Connecting", tone: "neutral" },
  live: { label: "Live", tone: "good" },
  lost: { label: "Disconnected", tone: "bad" },
};

export function App() {
  const status = useStatus();
  const parameters = useLocation();
  const theme = useTheme();
  const session = useQuery({ queryKey: ["session"], queryFn: ({ signal }) => loadSession(signal) });
  const isReadOnly = session.data?.read_only === true;
  const isDisconnected = status.connection === "lost";
  const connection = CONNECTIONS[status.connection];
  const lastUpdate = status.history.at(-1)?.time_ms;
  const onConfiguration = parameters.get("page") === "configuration";
  return (
    <Access value={{ isReadOnly, isDisconnected }}>
      <header className="top">
        <span className="brand">
          <img src="icon.svg" alt="" width="24" height="24" /> mqb
        </span>
        <nav aria-label="Main" className="tabs">
          <a href={linkTo({ page: "routes" })} aria-current={onConfiguration ? undefined : "page"}>
            Routes
          </a>
          <a href={linkTo({ page: "configuration" })} aria-current={onConfiguration ? "page" : undefined}>
            Configuration
          </a>
        </nav>
        <span className={`badge ${connection.tone}`}>{connection.label}</span>
        <button type="button" onClick={toggleTheme}>
          {theme === "dark" ? "Light theme" : "Dark theme"}
        </button>
      </header>
      <main className={isDisconnected ? "outdated" : undefined}>
        {isDisconnected && (
          <p role="alert" className="notice bad">
            The connection to mqb was lost. Reconnecting…
            {lastUpdate !== undefined && ` The values below are from ${formatTime(lastUpdate, Date.now())}.`}
          </p>
        )}
        <SelectedReplica />
        {isReadOnly && <p className="notice neutral">{READ_ONLY_REASON}</p>}
        {onConfiguration ? <ConfigurationPage /> : <StatusPage status={status} parameters={parameters} />}
      </main>
    </Access>
  );
}

function StatusPage({ status: { routes, history }, parameters }: { status: Status; parameters: URLSearchParams }) {
  const name = parameters.get("route");
  if (!routes) return <Empty title="Loading routes…" />;
  if (name === null) {
    return (
      <>
        <RoutesPage routes={routes} history={history} />
        <Replicas />
      </>
    );
  }
  const route = routes.find((candidate) => candidate.name === name);
  return (
    <NamedRoute key={name} name={name} route={route} history={history} tab={parameters.get("tab") ?? "overview"} />
  );
}

interface NamedRouteProps {
  readonly name: string;
  readonly route: Route | undefined;
  readonly history: readonly Sample[];
  readonly tab: string;
}

/** A route can be absent for a moment during a restart or reload. Its page is only hidden then, and keeps what was typed. */
function NamedRoute({ name, route, ...page }: NamedRouteProps) {
  const [lastSeen, setLastSeen] = useState(route);
  if (route && route !== lastSeen) setLastSeen(route);
  return (
    <>
      {!route && <Empty title={`There is no route “${name}”`}>A reload may have removed it.</Empty>}
      <div className="stack" hidden={!route}>
        {lastSeen && <RoutePage route={lastSeen} {...page} />}
      </div>
    </>
  );
}
