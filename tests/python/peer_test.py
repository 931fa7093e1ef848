# SPDX-FileCopyrightText: 2026 The Coppice contributors
# SPDX-License-Identifier: BSD-3-Clause

import os
import socket
import unittest
import unittest.mock

from coppice import _peer


@unittest.mock.patch.object(_peer, "NETLINK_SOCK_DIAG", 99)
class WithoutSockDiag(unittest.TestCase):
    def test_the_owner_is_known_before_and_after_it_accepts(self):
        strangers = [(4001, "it belongs to the account 4001")] if os.geteuid() == 0 else []
        for uid, reason in [(os.geteuid(), None), *strangers]:
            for host in "127.0.0.1", "0.0.0.0":
                with socket.create_server((host, 0)) as listener:
                    os.fchown(listener.fileno(), uid, -1)
                    with socket.create_connection(("127.0.0.1", listener.getsockname()[1])) as client:
                        self.assertEqual(_peer.reason_to_distrust(client), reason)
                        with listener.accept()[0] as server:
                            os.fchown(server.fileno(), uid, -1)
                            listener.close()
                            self.assertEqual(_peer.reason_to_distrust(client), reason)
                        self.assertRaises(ConnectionError, _peer.reason_to_distrust, client)
