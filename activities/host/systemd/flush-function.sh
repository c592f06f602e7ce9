#!/bin/sh
# Defines a function that flushes the links that `systemctl enable`, `disable` and `unmask` create and remove.
#
#   flush_links
#
# systemctl does not flush them. Source: systemd, `create_symlink` in src/shared/install.c.

. ../files/durable-functions.sh

flush_links() { flush /etc/systemd/system/*.wants /etc/systemd/system/*.requires /etc/systemd/system; }
