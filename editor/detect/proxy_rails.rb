# Lets Rails answer at its public address, and over HTTP in a lab.
TracePoint.trace(:end) do |trace|
  next unless Module.instance_method(:name).bind(trace.self).call == "Rails::Application"

  trace.disable
  ActiveSupport.on_load(:before_initialize) do |app|
    config = app.config
    if ENV["PUBLIC_HTTPS"] == "false"
      config.force_ssl = false
      config.assume_ssl = false
    end
    if config.respond_to?(:hosts) && config.hosts.present?
      config.hosts += ENV["PUBLIC_HOSTS"].to_s.split(",") | ["127.0.0.1", "localhost"]
    end
  end
end
