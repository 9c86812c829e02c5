# SPDX-License-Identifier: Apache-2.0
"""Attribute names with colons, which users can store, must not make a pool's XML unparsable."""

import xml.etree.ElementTree as ET

from ansible_collections.nebula.ha.plugins.module_utils._api.client import Client
from ansible_collections.nebula.ha.plugins.module_utils._api.xml_names import without_namespaces
from hypothesis import given, settings
from hypothesis import strategies as st


@settings(max_examples=200)
@given(st.from_regex(r"[A:_][A:_.1-]{0,5}", fullmatch=True), st.text("<a:/>! ", max_size=12))
def test_colons_in_xml_element_names_are_replaced_and_values_preserved(name, value):
    (attribute,) = ET.fromstring(without_namespaces(f"<VM><{name}><![CDATA[{value}]]></{name}></VM>"))
    assert (attribute.tag, attribute.text or "") == (name.replace(":", "_"), value)


def test_api_client_replaces_colons_in_the_xml_element_names_of_responses():
    result = Client("http://oned", "a:b", 1)._result("one.vm.info", ([True, "<VM><APP:TIER/></VM>", 0],))
    assert result == "<VM><APP_TIER/></VM>"
