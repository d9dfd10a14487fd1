export const GET = () => Response.json({ leads: globalThis.election.held() });
