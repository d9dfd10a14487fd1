-- Both forms of the store record the server that has written last, as 'PROCESS:BACKLOG ID'. ID is its replication ID, and PROCESS its
-- run_id. BACKLOG is 0 for a lone server, and 1 from its first replica until some time after its last. Earlier releases record only ID.
--
-- The ID changes with a promotion, with a restart, and with BACKLOG.
--
-- newMaster returns the record of this server if the store has to write it, and whether this server may lack confirmed writes.
-- duty is 'waits' if writes wait for replicas, 'asynchronous' if they do not, and '' if they do not and the server refuses INFO.
local function newMaster(recorded, duty)
  if duty == '' then return end
  local function info(section)
    local text = redis.pcall('INFO', section)
    return type(text) == 'string' and text or ''
  end
  local replication = info('replication')
  local id = string.match(replication, 'master_replid:(%x+)')
  if not id or id == string.match(recorded or '', '%x+$') then return end
  local process = string.match(info('server'), 'run_id:(%x+)') or id
  local record = process .. ':' .. (string.match(replication, 'repl_backlog_active:(%d)') or '1') .. ' ' .. id
  -- A promoted server keeps the ID of its old master.
  local promoted = string.find(replication, 'master_replid2:0*[1-9a-f]') ~= nil
  -- It may lack the whole store. But its promotion may be years old, so a new store waits only if it promises to lose nothing.
  if not recorded then return record, promoted and duty == 'waits' end
  if promoted then return record, true end
  local writer, backlog = string.match(recorded, '(%x+):(%d) ')
  if writer == process or backlog == '0' and duty ~= 'waits' then return record, false end
  -- A replica may have been restarted as a master. A node of a Redis Cluster has got the store with its slot.
  return record, not string.find(info('cluster'), 'cluster_enabled:1')
end

