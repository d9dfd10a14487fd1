-- A promoted replica may be missing the newest writes, and so may a restarted server. To notice either, both forms of the store record
-- the server that wrote last, as 'PROCESS:BACKLOG DISK NODE ID':
--
--   PROCESS  its run_id, which changes with a restart
--   BACKLOG  0 for a lone server, and 1 from its first replica until some time after its last
--   DISK     'synced' if it is known to sync each write, and otherwise 'unsynced'. What counts is the setting before a crash, so it
--            has to be recorded.
--   NODE     its ID in a Redis Cluster, or '-'
--   ID       its replication ID, which changes with a promotion, with a restart, and with BACKLOG
--
-- Release 0.11.0 writes neither DISK nor NODE, and a stored record may have only ID.

local function info(section)
  local text = redis.pcall('INFO', section)
  return type(text) == 'string' and text or ''
end

-- newMaster returns this server's record if the store has to write it. If the server has changed, it also returns a table:
--
--   process   this server's run_id
--   lossless  true if it has lost no write, unless it was restored from a backup
--   uptime    in seconds, if all lost writes were made before this server started
--
-- duty is 'waits' if writes wait for replicas, 'asynchronous' if they do not, and '' if they do not and the server refuses INFO.
-- Scripts cannot read the server's settings, so the client passes what it has read: seen is 'DISK:START OF PROCESS', or ''.
local function newMaster(recorded, duty, seen)
  if duty == '' then return end
  local replication = info('replication')
  local id = string.match(replication, 'master_replid:(%x+)')
  if not id then return end
  local writer, backlog = string.match(recorded or '', '(%x+):(%d) ')
  local disk, node = string.match(recorded or '', ':%d (%a+) (%S+) ')
  local function diskOf(process)
    local setting, start = string.match(seen, '^(%a+):(%x+)$')
    if start and string.sub(process, 1, #start) == start then return setting end
    return process == writer and disk or 'unsynced' -- the client has not examined this process yet
  end
  local unchanged = id == string.match(recorded or '', '%x+$')
  if unchanged and disk and disk == diskOf(writer) then return end

  local server, clustered = info('server'), string.find(info('cluster'), 'cluster_enabled:1')
  local process, nodes = string.match(server, 'run_id:(%x+)') or id, clustered and redis.pcall('CLUSTER', 'NODES')
  local myself = type(nodes) == 'string' and string.match(nodes, '(%x+) %S+ myself') or '-'
  local record = table.concat({process .. ':' .. (string.match(replication, 'repl_backlog_active:(%d)') or '1'), diskOf(process), myself, id}, ' ')
  if unchanged then return record end

  local change = {process = process}
  -- A promoted server keeps the ID of its old master.
  local promoted = string.find(replication, 'master_replid2:0*[1-9a-f]')
  -- It may be missing the whole store. But its promotion may be years old, so that counts only if the store promises to lose nothing.
  if not recorded then return record, promoted and duty == 'waits' and change or nil end
  if promoted then return record, change end
  if writer == process then return record end
  if node and node ~= '-' and myself ~= '-' and node ~= myself then return record end -- the store has migrated with its hash slot

  -- This is a restart. If there were replicas, it may be that of a replica, except in a cluster.
  local sameServer = clustered or backlog == '0' and duty ~= 'waits'
  change.lossless = sameServer and disk == 'synced' and string.find(info('persistence'), 'aof_enabled:1') ~= nil
  -- If writes wait for replicas, users may leave the old master running, and it may have confirmed writes since.
  if sameServer or duty ~= 'waits' then change.uptime = tonumber(string.match(server, 'uptime_in_seconds:(%d+)')) end
  return record, change
end

