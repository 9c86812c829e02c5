# SPDX-License-Identifier: Apache-2.0
"""Ceph's full pools, and the ratio that frees them."""

import random

from ansible_collections.nebula.ha.plugins.module_utils._ceph import fullness


def test_ratio_is_above_the_fullest_osd_and_never_above_the_failsafe():
    rng = random.Random(1)
    for _case in range(2000):
        fill, full, limit = rng.uniform(0.93, 1), rng.choice((0.9, 0.95, 0.96, 0.98)), rng.choice((0.97, 0.985))
        ratio = fullness.choose_ratio(fill, full, rng.choice((limit, 100 * limit)))
        assert max(fill, full) < ratio <= limit if ratio else max(fill, full) > limit - fullness.MIN_ROOM


def test_pools_are_parsed_whatever_their_names():
    rng = random.Random(2)
    for _case in range(200):
        pools = {"".join(rng.choices(["a", "'", " ", "(", ")", "quota"], k=5)): rng.random() < 0.5 for _ in range(3)}
        reasons = {True: "running out of quota", False: "no space"}
        detail = [{"message": f"pool '{name}' is full ({reasons[quota]})"} for name, quota in pools.items()]
        assert fullness.parse_full_pools({"checks": {"POOL_FULL": {"detail": detail}}}) == pools
