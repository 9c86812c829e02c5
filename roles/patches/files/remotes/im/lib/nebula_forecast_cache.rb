# frozen_string_literal: true

require 'fileutils'

# Written by nebula.ha.patches (docs/upstream.md, defect 51).
# Every 30 s, the monitoring probe starts Python and NumPy for each VM, to forecast its load in five minutes. Each
# forecast is reused for that long. A VM that has just arrived gets none, because the node has no recent data on it.
module NebulaForecastCache

    DIRECTORY = '/var/run/one/nebula-forecasts'
    MAX_AGE_S = 300
    # The probe reports on no VM until it has all forecasts, and those of VMs that arrived together expire together.
    MAX_RENEWALS = 10

    # Once per probe, which also removes the forecasts of VMs that have left the node. Returns the earlier paths.
    def self.expire
        @expire ||= Dir.glob("#{DIRECTORY}/*").tap do |paths|
            ages = paths.to_h {|path| [path, (Time.now - File.mtime(path)).abs] }
            ages.max_by(MAX_RENEWALS, &:last).each {|path, age| FileUtils.rm_f(path) if age > MAX_AGE_S }
        end
    end

    def predictions
        known = NebulaForecastCache.expire
        path = "#{DIRECTORY}/#{@vm[:id]}"
        unless File.exist?(path)
            FileUtils.mkdir_p(DIRECTORY)
            File.write("#{path}.new", known.include?(path) ? super : '')
            File.rename("#{path}.new", path)
        end
        File.read(path)
    rescue SystemCallError
        super
    end

end

Domain.prepend(NebulaForecastCache)
