-- The script of a full store. format.go describes the keys, and fullstore.go the invariants.
--
-- ARGV[1] has the operation, two arguments for newMaster of promotion.lua, and, after the outcome 'again', the client's time in
-- microseconds. ARGV[2] is a random mark for what the operation writes.
-- The reply begins with a word for the outcome, the revision, and the mark of that revision.
--
-- Redis does not roll back. So an operation first reads and plans, and apply then makes all writes.
local DATA, INDEX, LOG = KEYS[1], KEYS[2], KEYS[3]
local OPERATION, DUTY, SEEN, NOW = string.match(ARGV[1], '^(%a+) (%a*) (%S*) ?(%d*)$')
local MARK = ARGV[2]
local FORMAT = '1'
local NO_LEASE = '0000000000000000'

local SLICE = 200 -- keys that one call lists, deletes or sweeps
local PAGE_BYTES = 256 * 1024
-- The log keeps HISTORY bytes, and is trimmed in steps of SEGMENT. A commit counts as at least LIGHTEST bytes.
local HISTORY, SEGMENT, LIGHTEST = 4 * 1024 * 1024, 256 * 1024, 512
-- Every process with a watch receives the next entry of the log. So a commit gets a notice unless its values are small. Values on a
-- lease get more room, because a hand-over waits for them: each byte of another value counts UNLEASED times.
local SMALL, UNLEASED = 1024, 8

-- int formats a number. Lua itself would write 1e+15.
local function int(n) return string.format('%.0f', n) end

-- refuse ends the script with the error of a command, in the words that the server uses outside of scripts.
local function refuse(name, text)
  text = string.gsub(string.gsub(string.gsub(text, '^@[%w_]+: ?%d+: ', ''), '^%-', ''), '%s+$', '')
  if string.find(text, 'user executing the script') or string.find(text, 'ACL failure') then
    text = "NOPERM this user may not run '" .. string.lower(name) .. "' on the keys of the store"
  elseif string.find(text, 'command called from') then
    text = "ERR unknown command '" .. name .. "'"
  elseif string.find(text, 'equal or smaller') then -- LOG is ahead of DATA
    text = 'TENURE damaged'
  end
  error(text, 0)
end

local function call(name, ...)
  local reply = redis.pcall(name, ...)
  if type(reply) == 'table' and reply.err then refuse(name, reply.err) end
  return reply
end

local function range(from, to, count) return call('ZRANGEBYLEX', INDEX, from, to, 'LIMIT', '0', int(count)) end

local head -- the fields of DATA that describe the store
local planned = {}

local function plan(...) planned[#planned + 1] = {...} end

local function load()
  local f = call('HMGET', DATA, 'format', 'revision', 'mark', 'ring', 'floor', 'bytes', 'segments', 'dying', 'master', 'process')
  if not f[1] then
    if call('EXISTS', DATA) == 1 or (range('-', '+', 1)[1] or '') ~= '' then error('TENURE foreign', 0) end
    head = {new = true, revision = 0, mark = '0', ring = '1', floor = 0, bytes = 0, segments = '', dying = 0}
    return
  end
  if f[1] ~= FORMAT then error(string.find(f[1], '^[1-9]%d*$') and 'TENURE newer' or 'TENURE foreign', 0) end
  head = {revision = tonumber(f[2]), mark = f[3], ring = f[4], floor = tonumber(f[5]), bytes = tonumber(f[6]), segments = f[7], dying = tonumber(f[8])}
  head.master = f[10] and string.match(f[10], '%x+$') == f[9] and f[10] or f[9] -- a stored head may have only 'master'
  if not (head.revision and head.mark and head.ring and head.floor and head.bytes and head.segments and head.dying)
      or not range('-', '+', 1)[1] then -- INDEX is never empty, and the read also checks its type
    error('TENURE damaged', 0)
  end
end

-- rehearse runs each command that writes, without an effect, so that a missing right or a key of another type stops the script
-- here. A server with full memory judges a script by its first write: ZADD is refused, and HDEL lets all others pass.
local function rehearse(grows)
  if grows then call('ZADD', INDEX, 'XX', '0', '') end
  call('HDEL', DATA, '')
  if not grows then call('ZADD', INDEX, 'XX', '0', '') end
  call('ZREM', INDEX, '?')
  call('XTRIM', LOG, 'MINID', '0')
end

-- apply makes the planned writes. item is the entry for the log, or nil. notice has the field and the value of the entry before it, or is nil.
local function apply(grows, item, notice)
  rehearse(grows)
  if head.new or notice or item then -- otherwise HSET is the first write, and needs no rehearsal
    call('HSET', DATA, '', '')
    call('HDEL', DATA, '')
  end
  if head.new then
    -- No key is ever empty or missing: a Redis Cluster would refuse the script for as long as the slot moves.
    call('UNLINK', INDEX, LOG)
    call('XADD', LOG, 'MAXLEN', '0', '0-1', 'c', '')
    call('ZADD', INDEX, '0', '')
  end
  -- The first XADD is the last command that can fail.
  if notice then call('XADD', LOG, int(head.revision - 1) .. '-0', unpack(notice)) end
  if item then call('XADD', LOG, int(head.revision) .. '-0', 'c', item) end
  call('HSET', DATA, 'format', FORMAT, 'revision', int(head.revision), 'mark', head.mark, 'ring', head.ring,
    'floor', int(head.floor), 'bytes', int(head.bytes), 'segments', head.segments, 'dying', int(head.dying))
  for _, write in ipairs(planned) do call(unpack(write)) end
end

local function answer(outcome, rest) return {outcome, int(head.revision), head.mark, rest or {}} end

local leases = {}

-- lease returns the record of a live lease, or false.
local function lease(id)
  if leases[id] == nil then leases[id] = call('HGET', DATA, 'l' .. id) end
  return leases[id]
end

-- stored returns the record of a key, its two revisions and its lease, even if that lease has ended.
local function stored(key)
  local record = call('HGET', DATA, 'e' .. key)
  if not record then return nil end
  local created, modified, id = string.match(record, '^(%d+) (%d+) (%x+) ')
  if not id then error('TENURE damaged', 0) end
  return record, created, modified, id
end

-- entry is stored for the entries that exist.
local function entry(key)
  local record, created, modified, id = stored(key)
  if not record or head.dying > 0 and id ~= NO_LEASE and not lease(id) then return nil end
  return record, created, modified, id
end

-- onLease returns up to count members of INDEX for the keys on a lease, after the given key.
local function onLease(id, after, count) return range('(o' .. id .. after, '(o' .. id .. '\255\255', count) end

-- keyOf returns the key in such a member. The slash before it keeps all members below the bound of onLease.
local function keyOf(member) return string.sub(member, 19) end

-- drop plans to delete entries.
local function drop(keys)
  if #keys == 0 then return end
  local fields, members = {}, {}
  for i, key in ipairs(keys) do fields[i], members[i] = 'e' .. key, 'k' .. key end
  plan('HDEL', DATA, unpack(fields))
  plan('ZREM', INDEX, unpack(members))
end

-- sweep plans one slice of the work that large leases have left. It comes first in a plan, because a commit may put a swept key.
local function sweep()
  local chore = not head.new and range('[c', '(d', 1)[1]
  if not chore then return end
  local step, revision, id = string.match(chore, '^c(%d)(%d+) (%x+)$')
  if step == '1' then -- delete the hidden entries
    local members, keys = onLease(id, call('HGET', DATA, 's' .. id) or '', SLICE / 2), {}
    for _, member in ipairs(members) do
      if select(4, stored(keyOf(member))) == id then keys[#keys + 1] = keyOf(member) end
    end
    drop(keys)
    if #members > 0 then return plan('HSET', DATA, 's' .. id, '/' .. keyOf(members[#members])) end
    head.dying = head.dying - 1
    plan('HDEL', DATA, 's' .. id)
    plan('ZREM', INDEX, chore)
    plan('ZADD', INDEX, '0', 'c2' .. revision .. ' ' .. id)
  elseif tonumber(revision) <= head.floor then -- no watch can ask for the keys any more
    local members = onLease(id, '', SLICE)
    if #members == 0 then members = {chore} end
    plan('ZREM', INDEX, unpack(members))
  end
end

-- pack writes each text as LENGTH:TEXT.
local function pack(texts)
  local parts = {}
  for i, text in ipairs(texts) do parts[3 * i - 2], parts[3 * i - 1], parts[3 * i] = #text, ':', text end
  return table.concat(parts)
end

-- cut returns the text that pack has written at a position, and the next position.
local function cut(packed, at)
  local length, from = string.match(packed, '^(%d+):()', at)
  if not length or from + length > #packed + 1 then error('TENURE damaged', 0) end
  return string.sub(packed, from, from + length - 1), from + length
end

-- outline returns only the lease of a record that has a value.
local function outline(record) return string.match(record, '^%d+ %d+ (%x+) .') or record end

-- advance begins a revision. It returns the entry for the log, and plans to trim the log. events are pairs of a key and a record.
local function advance(events, weight)
  local item, before = pack({head.mark, MARK}) .. pack(events), head.bytes
  head.revision, head.mark, head.bytes = head.revision + 1, MARK, before + math.max(#item, weight or LIGHTEST)
  if math.floor(head.bytes / SEGMENT) > math.floor(before / SEGMENT) then
    local kept = {}
    for revision, bytes in string.gmatch(head.segments, '(%d+):(%d+)') do
      if head.bytes - tonumber(bytes) >= HISTORY then
        head.floor = math.max(head.floor, tonumber(revision))
      else
        kept[#kept + 1] = revision .. ':' .. bytes
      end
    end
    kept[#kept + 1] = int(head.revision) .. ':' .. int(head.bytes)
    head.segments = table.concat(kept, ' ')
    plan('XTRIM', LOG, 'MINID', int(head.floor + 1))
  end
  return item
end

-- announce begins a revision without events, as the notice of a commit. It returns the field and the value for the log. The name of
-- the field has the outline.
local function announce(events)
  local outlines = {}
  for i = 1, #events, 2 do outlines[i], outlines[i + 1] = events[i], outline(events[i + 1]) end
  local field = 'n' .. pack(outlines)
  return {field, advance({}, #field + LIGHTEST / 4)}
end

-- recordFailover does what package revisions demands of a driver on a new master. If it returns true, the client must send its
-- operation again, with the time.
local function recordFailover()
  local server, change = newMaster(head.master, DUTY, SEEN)
  if server then plan('HSET', DATA, 'master', string.match(server, '%x+$'), 'process', server) end
  if not change then return false end
  if NOW == '' then return true end
  local function valueOf(record) return string.match(record or '', '^%d+ %d+ %x+ (.*)$') end
  local before, record = head.revision, valueOf((entry(RECORD_KEY)))
  -- This is revisions.JumpTo. Lua's numbers are exact up to 2^53, which the time reaches in the year 2255.
  local base = string.match(record or '', '"base":(%d+)')
  head.revision = math.max(before, base and NOW - base or 0) + FAILOVER_JUMP
  local revision, events = int(head.revision + 1), {}
  local function put(key, value)
    local exists, created, _, old = entry(key)
    if exists and old ~= NO_LEASE then plan('ZREM', INDEX, 'o' .. old .. '/' .. key) end
    local n = #events
    events[n + 1], events[n + 2] = key, (created or revision) .. ' ' .. revision .. ' ' .. NO_LEASE .. ' ' .. value
    plan('HSET', DATA, 'e' .. key, events[n + 2])
    plan('ZADD', INDEX, '0', 'k' .. key)
  end
  if not change.lossless or entry(FAILOVER_KEY) then put(FAILOVER_KEY, '') end
  put(JUMP_KEY, int(before))
  if record then put(RECORD_KEY, record) end
  if change.lossless then -- keep the time of the last loss; see losslessJump in package regstore
    local jump, _, jumpedAt = entry(JUMP_KEY)
    local lost, _, datedAt = entry(LOST_KEY)
    if not jump or jumpedAt == datedAt then put(LOST_KEY, valueOf(lost) or '') end
  elseif change.uptime then
    put(LOST_KEY, int(NOW - math.max(change.uptime - 1, 0) * 1e6)) -- the uptime may be rounded up
  end
  apply(false, advance(events)) -- the gap in the log ends all watches
  return true
end

local operations = {}

-- head fails if LOG has another type, or is ahead of DATA. load has checked the other keys.
function operations.head()
  if call('XRANGE', LOG, int(head.revision + 1), '+', 'COUNT', '1')[1] and not head.new then error('TENURE damaged', 0) end
  return answer('ok')
end

-- check fails if the server would refuse a write, and changes nothing.
function operations.check()
  rehearse(true)
  -- The server checks the rights first, and then refuses these arguments.
  for _, probe in ipairs({{'HSET', DATA, 'field', 'value', 'field without a value'}, {'XADD', LOG, '0-0', 'c', ''}}) do
    local text = redis.pcall(unpack(probe)).err
    if not string.find(text, 'number of arg') and not string.find(text, '0-0', 1, true) then refuse(probe[1], text) end
  end
  call('ZLEXCOUNT', INDEX, '[?', '[?')
  if call('EXISTS', LOG) == 0 then call('UNLINK', LOG) end
  return answer('ok')
end

-- commit takes three counts; then kind, key and revision of each condition; lease, key and value of each write; and the keys to
-- read after a refusal. A write without a lease deletes.
function operations.commit()
  local writes = 6 + 3 * tonumber(ARGV[3])
  local reads = writes + 3 * tonumber(ARGV[4])
  if reads > writes and recordFailover() then return answer('again') end
  for i = 6, writes - 1, 3 do
    local record, _, modified = entry(ARGV[i + 1])
    local kind = ARGV[i]
    if not (kind == 'absent' and not record or kind == 'exists' and record or kind == 'at' and modified == ARGV[i + 2]) then
      local found = {}
      for j = reads, reads + tonumber(ARGV[5]) - 1 do
        local n, other = #found, entry(ARGV[j])
        if other then found[n + 1], found[n + 2] = ARGV[j], other end
      end
      return answer('refused', found)
    end
  end
  if reads == writes then return answer('ok') end
  local dying, weight = head.dying, 0
  for i = writes, reads - 1, 3 do weight = weight + #ARGV[i + 2] * (ARGV[i] == NO_LEASE and UNLEASED or 1) end
  sweep()
  local swept, revision, events, grows = head.dying, int(head.revision + (weight > SMALL and 2 or 1)), {}, false
  head.dying = dying -- the entries stay hidden until apply
  for i = writes, reads - 1, 3 do
    local id, key, n = ARGV[i], ARGV[i + 1], #events
    if id ~= '' and id ~= NO_LEASE and not lease(id) then return answer('gone', {id}) end
    local record, created, _, old = entry(key)
    if record and old ~= id and old ~= NO_LEASE then plan('ZREM', INDEX, 'o' .. old .. '/' .. key) end
    if id ~= '' then
      grows = true
      events[n + 1], events[n + 2] = key, (created or revision) .. ' ' .. revision .. ' ' .. id .. ' ' .. ARGV[i + 2]
      plan('HSET', DATA, 'e' .. key, events[n + 2])
      if not record then plan('ZADD', INDEX, '0', 'k' .. key) end
      if id ~= old and id ~= NO_LEASE then plan('ZADD', INDEX, '0', 'o' .. id .. '/' .. key) end
    elseif record then
      events[n + 1], events[n + 2] = key, ''
      drop({key})
    end
  end
  head.dying = swept
  local notice = weight > SMALL and announce(events) or nil
  apply(grows, #events > 0 and advance(events) or nil, notice) -- it writes even without an event, so that WAIT covers earlier commits
  return answer('ok')
end

-- list takes pairs: a key and '', or the bounds of a range of INDEX. It returns how many pairs it has finished, the last member that
-- it has read of the next one, and then keys and records.
function operations.list()
  local found, left, bytes = {'', ''}, SLICE, 0
  local function add(key)
    local n, record = #found, entry(key)
    if record then found[n + 1], found[n + 2], bytes = key, record, bytes + #record end
    left, bytes = left - 1, bytes + #key
    return left <= 0 or bytes >= PAGE_BYTES
  end
  local function upto(pairsDone, member)
    found[1], found[2] = int(pairsDone), member
    return answer('ok', found)
  end
  for i = 3, head.new and 0 or #ARGV, 2 do
    if ARGV[i + 1] ~= '' then
      for _, member in ipairs(range(ARGV[i], ARGV[i + 1], left)) do
        if add(string.sub(member, 2)) then return upto((i - 3) / 2, member) end
      end
    elseif add(ARGV[i]) then
      return upto((i - 1) / 2, '')
    end
  end
  return upto((#ARGV - 2) / 2, '')
end

-- grant takes an ID, a pulse and a TTL. It returns the ID and the record.
function operations.grant()
  if lease(ARGV[3]) then return answer('refused') end
  head.ring = MARK
  local record = ARGV[5] .. ' ' .. ARGV[4]
  plan('HSET', DATA, 'l' .. ARGV[3], record)
  plan('ZADD', INDEX, '0', 'l' .. ARGV[3] .. ' ' .. ARGV[5])
  apply(true)
  return answer('ok', {ARGV[3], record})
end

-- withPulses appends the ID and the record of each live lease in the arguments, from the given one on.
local function withPulses(found, from)
  for i = from, #ARGV do
    local n = #found
    if lease(ARGV[i]) then found[n + 1], found[n + 2] = ARGV[i], lease(ARGV[i]) end
  end
  return found
end

-- renew takes an ID, a pulse, and the IDs of other leases. It returns the ID and the record, and then what pulses would return for the
-- others. It adds no data, so it also works while the memory is full.
function operations.renew()
  if recordFailover() then return answer('again') end
  if not lease(ARGV[3]) then return answer('gone', {ARGV[3]}) end
  local record = string.match(lease(ARGV[3]), '^%d*') .. ' ' .. ARGV[4]
  local found = withPulses({ARGV[3], record}, 5)
  sweep()
  plan('HSET', DATA, 'l' .. ARGV[3], record)
  apply(false)
  return answer('ok', found)
end

-- revoke takes an ID, and the pulse that the lease must have, or ''.
function operations.revoke()
  if recordFailover() then return answer('again') end
  local id = ARGV[3]
  if not lease(id) then return answer('gone', {id}) end
  local ttl, pulse = string.match(lease(id), '^(%d*) ?(.*)')
  if ARGV[4] ~= '' and ARGV[4] ~= pulse then return answer('refused') end
  head.ring = MARK
  plan('HDEL', DATA, 'l' .. id)
  plan('ZREM', INDEX, 'l' .. id .. ' ' .. ttl)
  local members, item = onLease(id, '', SLICE + 1), nil
  if #members > SLICE then
    local count = call('ZLEXCOUNT', INDEX, '(o' .. id, '(o' .. id .. '\255\255')
    item = advance({'', id}, math.min(64 * count, HISTORY / 2))
    head.dying = head.dying + 1
    plan('ZADD', INDEX, '0', string.format('c1%016.0f %s', head.revision, id))
  elseif #members > 0 then
    local keys, events = {}, {}
    for i, member in ipairs(members) do
      keys[i] = keyOf(member)
      events[2 * i - 1], events[2 * i] = keys[i], ''
    end
    drop(keys)
    plan('ZREM', INDEX, unpack(members))
    item = advance(events)
  end
  apply(false, item)
  return answer('ok')
end

-- log takes a revision and a count, and returns the ID and the text of the next commits. It refuses if the log has a gap. The other
-- arguments select the events:
--
--   'under', a prefix   only those under the prefix; a commit without any is left out, unless it is the last one
--   'keys', some keys   all; the values of other keys are outlines, except in a small commit
function operations.log()
  local after, prefix, keys = tonumber(ARGV[3]), ARGV[5] == 'under' and ARGV[6], {}
  if after >= head.revision then return answer('ok') end
  for i = 6, #ARGV do keys[ARGV[i]] = true end
  local entries, found, left, announced = call('XRANGE', LOG, int(after + 1), '+', 'COUNT', ARGV[4]), {}, 10 * SLICE, false
  if #entries == 0 then return answer('refused') end
  for i, logged in ipairs(entries) do
    local id, text, empty = logged[1], logged[2][2], false
    if id ~= int(after + i) .. '-0' then return answer('refused') end
    if prefix or announced or #text > 2 * SMALL then
      local kept, at = {}, 1
      while at <= #text do
        local n, key, record = #kept
        key, at = cut(text, at)
        record, at = cut(text, at)
        if n == 0 or key == '' or keys[key] or prefix and string.sub(key, 1, #prefix) == prefix then -- the first pair has the marks
          kept[n + 1], kept[n + 2] = key, record
        elseif not prefix then
          kept[n + 1], kept[n + 2] = key, outline(record)
        end
        left = left - 1
      end
      text, empty = pack(kept), prefix and #kept == 2
    end
    announced = logged[2][1] ~= 'c'
    local n, last = #found, i == #entries or left <= 0 and not announced
    if last or not empty then found[n + 1], found[n + 2] = id, text end
    if last then break end
  end
  return answer('ok', found)
end

-- ended takes a large lease, the revision of its end, and '' or a slash and a key. It returns the next keys that were on the lease.
function operations.ended()
  if head.new or tonumber(ARGV[4]) <= head.floor then return answer('refused') end
  local keys = onLease(ARGV[3], ARGV[5], 2 * SLICE)
  for i, member in ipairs(keys) do keys[i] = keyOf(member) end
  return answer('ok', keys)
end

-- pulses takes IDs, and returns the ID and the record of each live lease.
function operations.pulses()
  return answer('ok', withPulses({}, 3))
end

-- leases takes the mark of the ring that the caller knows, the last member that it has read, and a count. It returns the present
-- mark, and then members.
function operations.leases()
  local found = (head.new or ARGV[3] == head.ring) and {} or range('(' .. ARGV[4], '(m', tonumber(ARGV[5]))
  table.insert(found, 1, head.ring)
  return answer('ok', found)
end

function operations.compact()
  head.floor = head.revision
  plan('XTRIM', LOG, 'MAXLEN', '0')
  apply(false)
  return answer('ok')
end

local ok, reply = pcall(function()
  load()
  return operations[OPERATION]()
end)
if ok then return reply end
return {err = type(reply) == 'table' and reply.err or reply}
