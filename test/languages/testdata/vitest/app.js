import { once } from "tenure-client";

export const report = (send) => once("report", "0 3 * * *", (term) => send(term.at));

export async function relay(term, send) {
  send(term.token);
  await new Promise((resolve) => term.signal.addEventListener("abort", resolve));
}
