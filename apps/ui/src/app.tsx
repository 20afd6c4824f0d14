import { loadSession } from "./api.ts";
import { READ_ONLY_REASON, ReadOnly } from "./components/access.tsx";
import { Empty } from "./components/feedback.tsx";
import { Replicas, SelectedReplica } from "./components/replicas.tsx";
import { linkTo, useLocation, useQuery } from "./hooks.ts";
import { ConfigurationPage } from "./pages/configuration.tsx";
import { RoutePage } from "./pages/route.tsx";
import { RoutesPage } from "./pages/routes.tsx";
import { type Status, useStatus } from "./status.ts";
import { toggleTheme, useTheme } from "./theme.ts";

const CONNECTION_LABELS = { connecting: "Connecting", live: "Live", lost: "Disconnected" };

export function App() {
  const status = useStatus();
  const parameters = useLocation();
  const theme = useTheme();
  const isReadOnly = useQuery(loadSession).data?.read_only === true;
  const onConfiguration = parameters.get("page") === "configuration";
  return (
    <ReadOnly value={isReadOnly}>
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
        <span className={`badge ${status.connection === "lost" ? "bad" : "good"}`}>
          {CONNECTION_LABELS[status.connection]}
        </span>
        <button type="button" onClick={toggleTheme}>
          {theme === "dark" ? "Light theme" : "Dark theme"}
        </button>
      </header>
      <main>
        {status.connection === "lost" && (
          <p role="alert" className="notice bad">
            The connection to mqb was lost, so the values below are out of date. Reconnecting…
          </p>
        )}
        <SelectedReplica />
        {isReadOnly && <p className="notice neutral">{READ_ONLY_REASON}</p>}
        {onConfiguration ? <ConfigurationPage /> : <StatusPage status={status} parameters={parameters} />}
      </main>
    </ReadOnly>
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
  if (!route) return <Empty title={`There is no route “${name}”`}>A reload may have removed it.</Empty>;
  return <RoutePage key={name} route={route} history={history} tab={parameters.get("tab") ?? "overview"} />;
}
