-- Written by nebula.ha.balancer: holds a request until there is one leader with a free connection, shares OneGate among VMs, and
-- detects drained web hosts.
--
-- http-request lua.wait_for_leader BACKEND MAX_CONNECTIONS TIMEOUT
-- txn.waits is set while a request is held. It stays set if the request must not be sent: its client has left, or HAProxy is stopping.
-- txn.late marks a request that timed out without a leader.
local POLL_MS = 50
-- After a server refuses a connection, the health checks may still report it as the leader for this long.
local REFUSED_MS = 200
-- If no server has served reads for this long, quorum is lost and no leader will be elected.
local QUORUM_MS = 3000
-- HAProxy treats every server as up until its first health check.
local UNCHECKED_MS = 300

-- HAProxy's internal clock. It pauses while the host is suspended or migrated, whereas the clock of the `date` fetch jumps, so
-- timestamps of the two clocks are never compared.
local function milliseconds()
    local now = core.now()
    return now.sec * 1000 + now.usec // 1000
end

-- Before HAProxy 3.1, fetches return booleans as numbers, and 0 is true in Lua.
local function is_true(value)
    return value == true or value == 1
end

-- The number of requests in progress that a table tracks under a key.
local function count(txn, table_name, key)
    return txn.c:table_conn_cur(key, table_name) or 0
end

local loaded_at = milliseconds()

-- One FIFO queue per backend: the first and last ticket numbers, and when each waiting request last polled.
local queues = {}
-- A request that has not polled for this long was aborted by its client.
local ABANDONED_MS = 500

local function enqueue(backend)
    local queue = queues[backend] or { first = 1, last = 0, polled = {} }
    queues[backend] = queue
    queue.last = queue.last + 1
    return queue, queue.last
end

-- Whether the request is next for one of the free connections. A negative `free` means unlimited.
local function has_turn(queue, number, now, free)
    queue.polled[number] = now
    while queue.first < number and now - (queue.polled[queue.first] or 0) > ABANDONED_MS do
        queue.polled[queue.first] = nil
        queue.first = queue.first + 1
    end
    return free < 0 or number - queue.first < free
end

core.register_action("wait_for_leader", { "http-req" }, function(txn, backend, max_connections, timeout)
    local remaining = tonumber(txn.f:req_hdr("X-Wait-Until")) - txn.f:date()
    local deadline = milliseconds() + math.min(remaining, tonumber(timeout)) * 1000
    local readable = milliseconds()
    local queue, number = enqueue(backend)
    local function dequeue()
        queue.polled[number] = nil
        txn:unset_var("txn.waits")
    end
    txn:set_var("txn.waits", true)
    -- Evaluated once, so that a new request never displaces a waiting one.
    -- An address with few requests may still wait, so that a busy one cannot take every place. The table has IPv6 keys.
    local address = txn.f:req_hdr("X-Forwarded-For"):gsub("^[%d.]+$", "::ffff:%0")
    local overloaded = txn.f:fe_conn() > tonumber(max_connections)
        and count(txn, "client_requests", address) > tonumber(max_connections) / 100
    while not is_true(txn.f:stopping()) do
        local now = milliseconds()
        local refused = math.abs(txn.f:date(0, "ms") - (txn:get_var("proc.refused") or 0)) < REFUSED_MS
        local checks_current = now - loaded_at >= UNCHECKED_MS and not refused
        if has_turn(queue, number, now, txn.f:be_conn_free(backend)) and checks_current and txn.f:nbsrv(backend) == 1 then
            return dequeue()
        end
        if txn.f:nbsrv("api_read") > 0 then
            readable = now
        end
        if now >= deadline or now - readable >= QUORUM_MS or overloaded then
            txn:set_var("txn.late", true)
            return dequeue()
        end
        core.msleep(POLL_MS)
    end
end, 3)

-- http-request lua.wait_for_share
-- Holds a request for OneGate while its VM or its address has its share in progress. The VMs of a private network have one address.
-- txn.vm and txn.address are the keys to track. txn.crowded marks a request that gets no turn.
local PER_VM, PER_ADDRESS = 2, 6
local WAITING_PER_VM, WAITING_PER_ADDRESS, SHARE_WAIT_MS = 16, 256, 20000
-- A longer body may still be incomplete, so it must not take the turn of a short one.
local BUFFERED_BYTES = 8192
-- By key, when each waiting request last polled.
local waiting = {}
local swept_at = loaded_at

local function count_waiting(key, now)
    local total = 0
    for request, polled in pairs(waiting[key] or {}) do
        if now - polled > ABANDONED_MS then
            waiting[key][request] = nil
        else
            total = total + 1
        end
    end
    if total == 0 then
        waiting[key] = nil
    end
    return total
end

local function mark_waiting(key, request, now)
    waiting[key] = waiting[key] or {}
    waiting[key][request] = now
end

core.register_action("wait_for_share", { "http-req" }, function(txn)
    local is_long = txn.f:req_hdr_cnt("Transfer-Encoding") > 0 or (txn.f:req_hdr_val("Content-Length") or 0) > BUFFERED_BYTES
    local address = txn.f:req_hdr("X-Forwarded-For") .. (is_long and " long" or "")
    -- The token, because anybody can name a VM's ID.
    local vm = address .. " " .. txn.c:crc32(txn.f:req_fhdr("X-OneGate-Token") or "")
    txn:set_var("txn.address", address)
    txn:set_var("txn.vm", vm)
    local began, request = milliseconds(), {}
    if began - swept_at > SHARE_WAIT_MS then
        swept_at = began
        for key in pairs(waiting) do
            count_waiting(key, began)
        end
    end
    local has_room = count_waiting(vm, began) < WAITING_PER_VM and count_waiting(address, began) < WAITING_PER_ADDRESS
    while count(txn, "onegate_requests", vm) >= PER_VM or count(txn, "onegate_requests", address) >= PER_ADDRESS do
        local now = milliseconds()
        if now - began >= (has_room and SHARE_WAIT_MS or ABANDONED_MS) then
            return txn:set_var("txn.crowded", true)
        end
        if has_room then
            mark_waiting(vm, request, now)
            mark_waiting(address, request, now)
        end
        core.msleep(POLL_MS)
    end
end, 0)

-- Whether the web host in the browser's persistence cookie is being drained.
core.register_fetches("drained", function(txn)
    local server = core.backends.web.servers[txn.f:req_cook("nebula-web") or ""]
    return server ~= nil and is_true(server:is_draining())
end)
