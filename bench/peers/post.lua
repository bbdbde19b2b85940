-- Makes wrk POST the lines of the file BODIES in turn, as JSON, and print its result as one line of JSON.
local requests, sent = {}, 0
local prefix = os.getenv("IDEMPOTENCY_PREFIX") or ""

function init()
  wrk.headers["Content-Type"] = "application/json"
  if os.getenv("KEY") ~= "" then wrk.headers["Authorization"] = "Bearer " .. os.getenv("KEY") end
  for body in io.lines(os.getenv("BODIES")) do requests[#requests + 1] = wrk.format("POST", nil, nil, body) end
end

function request()
  sent = sent + 1
  local text = requests[sent % #requests + 1]
  if prefix == "" then return text end
  return (text:gsub("\r\n", "\r\nIdempotency-Key: " .. prefix .. sent .. "\r\n", 1))
end

function done(summary, latency)
  local errors = summary.errors
  local failed = errors.connect + errors.read + errors.write + errors.status + errors.timeout
  print(string.format('{"ok":%d,"failed":%d,"seconds":%.6f,"p50Ms":%.3f,"p99Ms":%.3f,"p999Ms":%.3f}',
    summary.requests - errors.status, failed, summary.duration / 1e6,
    latency:percentile(50) / 1000, latency:percentile(99) / 1000, latency:percentile(99.9) / 1000))
end
