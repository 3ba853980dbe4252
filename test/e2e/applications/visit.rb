# One visit (see run): visit.rb PORT NUMBER. Databases 5 and 6.
require "active_support/all"
require "rack"
require "rack/attack"
require "rack/session/redis"

url, visit = "redis://127.0.0.1:#{ARGV[0]}", ARGV[1].to_i

# By itself it swallows errors.
store = ->(db) {
  ActiveSupport::Cache.lookup_store(:redis_cache_store, url: "#{url}/#{db}", read_timeout: 30,
                                    error_handler: ->(exception:, **) { raise exception })
}
pages = store.(5)
pages.clear if visit == 4
pages.write("page", visit, unless_exist: true, expires_in: 1.hour)
puts "Rails caches: #{pages.read_multi("page", "other")["page"]}"
# What rate_limit of a controller does.
puts "Rails limits: #{store.(6).increment("rate-limit:ann", 1, expires_in: 1.hour) <= 3 ? "yes" : "no"}"

app = ->(env) { [200, {}, [(env["rack.session"]["visits"] = env["rack.session"]["visits"].to_i + 1).to_s]] }
app = Rack::Session::Redis.new(app, redis_server: "#{url}/6", expire_after: 3600)
response = Rack::MockRequest.new(app).get("/", "HTTP_COOKIE" => visit > 1 ? File.read("rack") : "")
File.write("rack", response["Set-Cookie"].split(";").first)
puts "redis-rack logs in: #{response.body}"

Rack::Attack.cache.store = Redis.new(url: "#{url}/6")
Rack::Attack.throttle("all", limit: 3, period: 100.years) { "ann" } # periods begin by the calendar
puts "rack-attack limits: #{Rack::MockRequest.new(Rack::Attack.new(app)).get("/").ok? ? "yes" : "no"}"
