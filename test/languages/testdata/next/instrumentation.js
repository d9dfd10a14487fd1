export async function register() {
  if (process.env.NEXT_RUNTIME !== "nodejs") return;
  const { start } = await import("tenure-client");
  globalThis.election = start("web");
}
