import { call, type Route } from "../api.ts";
import { ErrorNotice, HealthBadge, isFailing } from "../components/feedback.tsx";
import { linkTo, useAction } from "../hooks.ts";
import type { Sample } from "../status.ts";
import { DeadLetters } from "./dead-letters.tsx";
import { Overview } from "./overview.tsx";
import { Send } from "./send.tsx";
import { Tap } from "./tap.tsx";

const TABS = { overview: "Overview", tap: "Live messages", "dead-letters": "Dead letters", send: "Send a message" };

export function RoutePage({ route, history, tab }: { route: Route; history: readonly Sample[]; tab: string }) {
  const { name, state, paused, error } = route;
  const action = useAction();
  const hasEnded = ["completed", "stopped", "failed"].includes(state);
  const pauseLabel = paused ? "Resume" : "Pause";
  const toggle = (): void => {
    const warning = `Start ${name} again? A source without a stored position is read from its beginning.`;
    if (!hasEnded) action.run(() => call(paused ? "routeResume" : "routePause", { name }));
    else if (confirm(warning)) action.run(() => call("routeStart", { name }));
  };
  return (
    <>
      <div className="toolbar">
        <h1>{name}</h1>
        <HealthBadge route={route} />
        <button type="button" className="end" onClick={toggle}>
          {hasEnded ? "Start" : pauseLabel}
        </button>
      </div>
      <ErrorNotice error={action.error} />
      {error !== undefined && (
        <p role="status" className={`notice ${isFailing(route) ? "bad" : "warning"}`}>
          <strong>{isFailing(route) ? `Unhealthy (${state})` : "Last error"}</strong>
          <span className="hint">{error}</span>
        </p>
      )}
      <nav aria-label="Route" className="tabs underlined">
        {Object.entries(TABS).map(([key, label]) => (
          <a key={key} href={linkTo({ route: name, tab: key })} aria-current={key === tab ? "page" : undefined}>
            {label}
          </a>
        ))}
      </nav>
      {tab === "overview" && <Overview route={route} history={history} />}
      {tab === "tap" && <Tap name={name} />}
      {tab === "dead-letters" && <DeadLetters name={name} />}
      {tab === "send" && <Send name={name} />}
    </>
  );
}
