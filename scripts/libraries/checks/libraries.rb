# Rails on the Redis port whose address is the argument.

require 'logger'
require 'timeout'
require 'active_support/all'
require 'action_dispatch'
require 'action_cable'
require 'redis-actionpack'

URL = ARGV.fetch(0)

def expect(actual, expected)
  raise "expected #{expected.inspect}, got #{actual.inspect}" unless actual == expected
end

raise_errors = ->(exception:, **) { raise exception }
cache = ActiveSupport::Cache.lookup_store(:redis_cache_store, url: URL, read_timeout: 60, error_handler: raise_errors)
cache.write('page/home', 'first', unless_exist: true)
cache.write('page/home', 'second', unless_exist: true)
expect cache.read('page/home'), 'first'
expect cache.increment('visits', 2, expires_in: 600), 2
cache.delete_matched('page/*')
expect cache.read('page/home'), nil
puts "ok cache of Rails #{ActiveSupport.version}"

count = ->(env) { [200, {}, [(env['rack.session'][:visits] = env['rack.session'][:visits].to_i + 1).to_s]] }
sessions = ActionDispatch::Session::RedisStore.new(count, servers: [URL], expire_after: 600)
browser = Rack::MockRequest.new(ActionDispatch::Cookies.new(sessions))
env = { 'action_dispatch.cookies_same_site_protection' => proc { :lax } }
cookie = browser.get('/', env)['Set-Cookie'].split(';').first
expect browser.get('/', env.merge('HTTP_COOKIE' => cookie)).body, '2'
puts 'ok sessions of redis-actionpack'

ActionCable.server.config.cable = { adapter: 'redis', url: URL }.with_indifferent_access
pubsub = ActionCable.server.pubsub
heard = Queue.new
pubsub.subscribe('news', ->(message) { heard << message }, -> { pubsub.broadcast('news', 'hello') })
expect Timeout.timeout(60) { heard.pop }, 'hello'
puts 'ok Action Cable'
