"""The patch that keeps OpenNebula's restic driver from pruning, loaded by a minimal driver with the same interface."""

import subprocess

import pytest
from ansible_collections.nebula.ha.plugins.daemons.backup import datastore
from ansible_collections.nebula.ha.plugins.daemons.backup.config import Config

from tests.support.drift.play import ROOT

OWN = datastore.describe(Config("one1", {}, repository="sftp:backup@nas:/srv"), "/srv")
DRIVER = """
    class Restic
        def initialize = (@prefix, @repo_id = 'DATASTORE/', ARGV.shift)
        def restic(cmd, opts = {}) = [cmd, *opts.keys].join(' ')
        def safe_get(path, default) = ARGV.each_slice(2).to_h.fetch(path.delete_prefix('DATASTORE/TEMPLATE/'), default)
    end
    require 'nebula_restic_prune'
    print Restic.new.restic('forget abc', 'prune' => nil, 'max-unused' => '0', 'max-repack-size' => '1G')
"""


@pytest.mark.parametrize(("repository", "attributes", "prunes"), [("job_3", OWN, 0), ("7", OWN, 1), ("job_3", {}, 1)])
def test_driver_only_forgets_in_the_repositories_that_the_service_prunes(repository, attributes, prunes):
    words = [word for item in attributes.items() for word in item]
    command = ["ruby", "-I", ROOT / "roles/patches/files/remotes/tm/lib", "-e", DRIVER, repository, *words]
    assert subprocess.check_output(command, text=True) == "forget abc" + " prune max-unused max-repack-size" * prunes
