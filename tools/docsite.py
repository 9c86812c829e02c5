"""Lint the documentation of the plugins and roles with antsibull-docs, and build it as a website in .cache/docsite.

The build needs no network, so references to Ansible's own manual are plain text.
"""

from __future__ import annotations

import shutil
import sys
import tempfile
from pathlib import Path

from tools.build import COLLECTION, ROOT, copy_tracked, run

SITE = ROOT / ".cache" / "docsite"
SPHINX_CONFIG = """\
project = "Nebula HA"
extensions = ["sphinx_antsibull_ext"]
pygments_style = "ansible"
highlight_language = "YAML+Jinja"
html_theme_options = {"nosidebar": True, "page_width": "80em", "body_max_width": "none"}
html_copy_source = False
html_show_copyright = False
html_use_index = False
smartquotes = False
# Labels of Ansible's manual are unknown without intersphinx. The linter checks references within the collection.
suppress_warnings = ["ref.ref"]
"""


def main() -> int:
    with tempfile.TemporaryDirectory(prefix="nebula-docsite-") as directory:
        scratch = Path(directory)
        collection = copy_tracked(scratch / COLLECTION)
        environment = {"ANSIBLE_COLLECTIONS_PATH": str(scratch)}
        lint = ["antsibull-docs", "lint-collection-docs", "--plugin-docs"]
        # Save CPU time: do not load the documentation of all dependencies, or parse the pages that Sphinx parses below.
        run([*lint, "--validate-collection-refs=self", "--skip-rstcheck", "."], collection, environment)

        pages = scratch / "pages"
        pages.mkdir(mode=0o700)
        generate = ["antsibull-docs", "collection", "--use-current", "--squash-hierarchy", "--fail-on-error"]
        run([*generate, f"--dest-dir={pages}", "nebula.ha"], scratch, environment)
        (pages / "conf.py").write_text(SPHINX_CONFIG, encoding="utf-8")
        shutil.rmtree(SITE, ignore_errors=True)
        run(["sphinx-build", "--quiet", "--fail-on-warning", "--doctree-dir=doctrees", str(pages), str(SITE)], scratch)
    print(f"{SITE / 'index.html'}: {len(list(SITE.glob('*.html')))} pages")
    return 0


if __name__ == "__main__":
    sys.exit(main())
