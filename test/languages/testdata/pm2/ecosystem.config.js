module.exports = {
  apps: [{ script: "cron.mjs", exec_mode: "cluster", instances: 2, kill_timeout: 600_000, treekill: false }],
};
