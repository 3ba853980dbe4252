# A Sidekiq application. As a program, it enqueues a round of jobs: sidekiq_jobs.rb ROUND COUNT.
require "sidekiq"

# Sidekiq otherwise waits up to 15 seconds before it first looks for delayed jobs.
Sidekiq.options[:poll_interval_average] = 1

class Job
  include Sidekiq::Worker
  sidekiq_retry_in { 1 }

  def perform(name)
    raise "the first attempt fails" if name.end_with?("retried") && Sidekiq.redis { |redis| redis.incr(name) } == 1

    sleep 0.1
    Sidekiq.redis { |redis| redis.rpush("sidekiq:done", name) }
  end
end

if $PROGRAM_NAME == __FILE__
  round, count = ARGV
  Job.perform_in(2, "#{round} delayed")
  ["retried", *0...count.to_i].each { |job| Job.perform_async("#{round} #{job}") }
end
