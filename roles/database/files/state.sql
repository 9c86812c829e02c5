SELECT
    CAST(@@global.bind_address AS CHAR) AS bind_address,
    @@global.tx_isolation AS isolation,
    CAST(@@global.max_connections AS CHAR) AS max_connections,
    @@global.max_allowed_packet AS max_packet,
    EXISTS (SELECT 1 FROM information_schema.schemata WHERE schema_name = %(name)s) AS has_database,
    EXISTS (
        SELECT 1 FROM mysql.global_priv
        WHERE User = %(user)s AND Host = 'localhost' AND NOT JSON_EXISTS(Priv, '$.auth_or')
            AND JSON_VALUE(Priv, '$.authentication_string') = PASSWORD(%(password)s)
    ) AS has_user,
    EXISTS (
        SELECT 1 FROM mysql.db
        WHERE User = %(user)s AND Host = 'localhost' AND Db = %(name)s AND LOCATE('N', CONCAT(
            Select_priv, Insert_priv, Update_priv, Delete_priv, Create_priv, Drop_priv, References_priv, Index_priv,
            Alter_priv, Create_tmp_table_priv, Lock_tables_priv, Create_view_priv, Show_view_priv, Create_routine_priv,
            Alter_routine_priv, Execute_priv, Event_priv, Trigger_priv, Delete_history_priv)) = 0
    ) AS has_rights,
    EXISTS (SELECT 1 FROM mysql.global_priv WHERE User = '') AS has_anonymous
